/** Formats a number with its singular or plural noun: `1 node`, `2 nodes`, `0 replies`. */
export function formatCount(number: number, one: string, many = `${one}s`): string {
  return `${number} ${number === 1 ? one : many}`
}
