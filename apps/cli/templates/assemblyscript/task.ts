// Reads numbers and prints how many there are, their mean and their standard deviation.
// AssemblyScript calls the four functions of tasks itself; the others do it through WASI.

// @ts-ignore: decorator
@external('askee', 'input_size')
declare function inputSize(): i32
// @ts-ignore: decorator
@external('askee', 'input_read')
declare function inputRead(to: usize, offset: i32, length: i32): i32
// @ts-ignore: decorator
@external('askee', 'output_write')
declare function outputWrite(from: usize, length: i32): void

export function run(): void {
  const bytes = new ArrayBuffer(inputSize())
  inputRead(changetype<usize>(bytes), 0, bytes.byteLength)
  const words = String.UTF8.decode(bytes).replaceAll('\r', '').replaceAll('\n', ' ').split(' ')
  let count = 0
  let mean = 0.0
  let squares = 0.0
  for (let i = 0; i < words.length; i++) {
    if (words[i].length == 0) continue
    const number = parseFloat(words[i])
    const before = number - mean
    count++
    mean += before / count
    squares += before * (number - mean)
  }
  const deviation = Math.sqrt(squares / max(count, 1))
  const text = String.UTF8.encode(`${count} numbers, mean ${rounded(mean)}, deviation ${rounded(deviation)}\n`)
  outputWrite(changetype<usize>(text), text.byteLength)
}

/** Formats a number with six digits after the decimal point. */
function rounded(value: f64): string {
  const parts = <i64>Math.round(Math.abs(value) * 1000000)
  return `${value < 0 ? '-' : ''}${parts / 1000000}.${(parts % 1000000).toString().padStart(6, '0')}`
}
