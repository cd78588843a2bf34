import type { NodeId } from '@askee/core'

/** A candidate node for reaching a destination: a relay, or one of several providers of a block. */
export interface PathCandidate {
  readonly node: NodeId
  /** Score from 0 to 1. A path that scores 0 is used only if there is no other. */
  readonly worth: number
  /** Failure domains that the path may share with others, such as its operator and network. */
  readonly risks: readonly string[]
}

/**
 * Implements the `redundant` strategy. It repeatedly picks the path that shares the fewest risks with the paths already chosen,
 * and breaks ties by score.
 * @param taken paths in use, which count as already chosen
 */
export function chooseDisjointPaths<P extends PathCandidate>(
  paths: readonly P[],
  count: number,
  taken: readonly PathCandidate[] = [],
): P[] {
  const useful = paths.filter(({ worth }) => worth > 0)
  const left = useful.length > 0 ? useful : [...paths]
  const chosen: P[] = []
  const risks = new Set(taken.flatMap((path) => path.risks))
  const common = (path: P): number => path.risks.filter((risk) => risks.has(risk)).length
  while (chosen.length < count && left.length > 0) {
    const next = left.reduce((best, path) => {
      const more = common(path) - common(best)
      return more < 0 || (more === 0 && path.worth > best.worth) ? path : best
    })
    left.splice(left.indexOf(next), 1)
    for (const risk of next.risks) risks.add(risk)
    chosen.push(next)
  }
  return chosen
}
