/** Group size in `robustMedian`. If a fifth of all nodes lie, only one group in ten million has a lying majority. */
export const MEDIAN_GROUP_SIZE = 64

/**
 * A median of medians that tolerates a minority of arbitrary values. Each group of `MEDIAN_GROUP_SIZE` values is replaced by its
 * median, repeatedly, until one value is left. O(n).
 * @param values is overwritten. An attacker must not control the order, or the attacker could put all false values in one group.
 * @deprecated Unused: `aggregateCommittees` takes exact medians.
 */
export function robustMedian(values: Float64Array): number {
  let left = values
  while (left.length > 1) {
    const committees = Math.ceil(left.length / MEDIAN_GROUP_SIZE)
    for (let i = 0; i < committees; i++) {
      // Split evenly: a small remainder would otherwise weigh as much as a full committee.
      const from = Math.floor((i * left.length) / committees)
      const to = Math.floor(((i + 1) * left.length) / committees)
      left[i] = lowerMedianInPlace(left.subarray(from, to))
    }
    left = left.subarray(0, committees)
  }
  return left[0] ?? 0
}

/** The lower median, by quickselect (C. A. R. Hoare, Algorithm 65, 1961). Reorders `values`. O(n). */
export function lowerMedianInPlace(values: Float64Array): number {
  const middle = (values.length - 1) >> 1
  let [low, high] = [0, values.length - 1]
  while (low < high) {
    const pivot = values[(low + high) >> 1] as number
    let [i, j] = [low, high]
    while (i <= j) {
      while ((values[i] as number) < pivot) i++
      while ((values[j] as number) > pivot) j--
      if (i > j) break
      const swapped = values[i] as number
      values[i++] = values[j] as number
      values[j--] = swapped
    }
    if (middle <= j) high = j
    else if (middle >= i) low = i
    else break
  }
  return values[middle] ?? 0
}
