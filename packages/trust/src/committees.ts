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
