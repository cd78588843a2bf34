import { AskeeError, digestOf } from '@askee/core'
import { IRIS_CLASS_COUNT, type IrisSample, irisSamples } from '../data/iris.ts'
import { splitItems } from '../ranges.ts'
import { InputWriter, readDoubles } from '../wire.ts'
import { defineWorkload, type WorkloadPlan } from '../workload.ts'
import { solvePositiveDefinite } from './cholesky.ts'

export interface TrainingParameters {
  readonly shards: number
  /**
   * Coefficient of the ½ |w|² penalty added to the mean loss. It makes the loss strictly convex, so the optimum is
   * unique and Newton's step is always defined.
   */
  readonly ridge: number
  /** Training has converged when the Euclidean norm of the gradient is below this. */
  readonly gradientNorm: number
}

/** Round limit, after which training has failed. The largest size converges in 16 rounds. */
const MAX_ROUNDS = 25

export const TRAINING_PARAMETERS_BY_SIZE = {
  small: {
    shards: 2,
    ridge: 1e-2,
    gradientNorm: 1e-6,
    answer: 'converged in 7 rounds, 144 of 150 right, sha256 f36638abfbde9fa3',
  },
  default: {
    shards: 3,
    ridge: 1e-3,
    gradientNorm: 1e-8,
    answer: 'converged in 10 rounds, 146 of 150 right, sha256 a62b5382f1f90e17',
  },
  full: {
    shards: 10,
    ridge: 1e-6,
    gradientNorm: 1e-8,
    answer: 'converged in 16 rounds, 148 of 150 right, sha256 0d24de8f2ffce3a9',
  },
}

export const softmaxRegression = defineWorkload({
  name: 'softmax-regression',
  kind: 'ml-training',
  purpose: 'Trains a small model that tells three species of iris apart by the size of their flowers.',
  limits: { fuel: 200_000_000n, outputBytes: 65_536 },
  sizes: TRAINING_PARAMETERS_BY_SIZE,
  plan: (parameters) => planTraining(irisSamples(), parameters),
})

/** Trains the model by Newton's method. In each round, one task per shard sums the gradient and Hessian over its samples. */
export function* planTraining(
  samples: readonly IrisSample[],
  { shards, ridge, gradientNorm }: TrainingParameters,
): WorkloadPlan {
  const parts = splitItems(samples, shards)
  const weights = new Float64Array(IRIS_CLASS_COUNT * (samples[0]!.features.length + 1))
  for (let round = 1; round <= MAX_ROUNDS; round++) {
    const outputs = yield parts.map((part) => inputOf(part, weights))
    const { correct, gradient, hessian } = combine(outputs, weights, samples.length, ridge)
    const norm = Math.sqrt(gradient.reduce((sum, value) => sum + value * value, 0))
    if (norm < gradientNorm) return summary(round, correct, samples.length, weights)
    const direction = solvePositiveDefinite(hessian, gradient)
    if (direction === undefined) throw diverged(round)
    for (let i = 0; i < weights.length; i++) weights[i]! -= direction[i]!
  }
  throw diverged(MAX_ROUNDS)
}

/** Summarizes a finished training in one line. The digest covers every bit of every weight. */
function summary(rounds: number, correct: number, samples: number, weights: Float64Array): string {
  const digest = digestOf(new InputWriter().f64s(weights).finish()).slice(0, 16)
  return `converged in ${rounds} rounds, ${correct} of ${samples} right, sha256 ${digest}`
}

function inputOf(part: readonly IrisSample[], weights: Float64Array): Uint8Array {
  const input = new InputWriter()
    .u32(part[0]!.features.length)
    .u32(IRIS_CLASS_COUNT)
    .u32(part.length)
    .f64s(weights)
  for (const { features, label } of part) input.f64s(features).u32(label)
  return input.finish()
}

/** Returns the gradient and Hessian of the mean loss plus the ridge penalty. Shards are summed in order. */
function combine(outputs: readonly Uint8Array[], weights: Float64Array, samples: number, ridge: number) {
  const n = weights.length
  const sums = new Float64Array(n + (n * (n + 1)) / 2)
  let correct = 0
  for (const output of outputs) {
    const shard = readDoubles(output, 4, sums.length)
    correct += new DataView(output.buffer, output.byteOffset).getUint32(0, true)
    for (let i = 0; i < sums.length; i++) sums[i]! += shard[i]!
  }
  for (let i = 0; i < sums.length; i++) sums[i]! /= samples
  const gradient = sums.slice(0, n)
  const hessian = sums.slice(n)
  for (let i = 0; i < n; i++) {
    gradient[i]! += ridge * weights[i]!
    hessian[(i * (i + 1)) / 2 + i]! += ridge
  }
  return { correct, gradient, hessian }
}

/** Creates the error for training that did not converge. With the iris data, that happens only if a task's output was wrong. */
function diverged(rounds: number): AskeeError<'workloads/bad-output'> {
  const text = `training did not converge within ${rounds} rounds`
  return new AskeeError('workloads/bad-output', text, { rounds })
}
