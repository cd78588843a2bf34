'use strict'
/**
 * Runs one of Askee's built-in functions using the task frames: LOAD names its module, INPUT is its argument, and the
 * output is its return value.
 */
const pipes = require('./pipes.cjs')

const HEADER_BYTES = 28
const ENGINE_FAULT = 0
const MAX_FAULT_TEXT = 1000

async function main() {
  // Standard output is reserved for frames.
  console.log = console.info = console.debug = () => undefined
  const { v8, node } = process.versions
  const configuration = `v8 ${v8} node ${node} ${process.execArgv.join(' ')}`
  pipes.write('hello', Buffer.concat([Buffer.from([1, 0]), Buffer.from(configuration)]))
  const module = pipes.read('load').subarray(HEADER_BYTES).toString()
  const input = pipes.read('input')
  pipes.read('go')
  pipes.listen()
  try {
    const { run } = await import(module)
    const output = await run(input)
    const { userCPUTime, systemCPUTime, maxRSS } = process.resourceUsage()
    const header = Buffer.alloc(25)
    header.writeBigUInt64LE(BigInt(userCPUTime + systemCPUTime), 9)
    header.writeBigUInt64LE(BigInt(maxRSS) * 1024n, 17)
    pipes.write('result', header, output)
  } catch (error) {
    const text = Buffer.from(String(error)).subarray(0, MAX_FAULT_TEXT)
    pipes.write('fault', Buffer.concat([Buffer.from([ENGINE_FAULT]), text]))
  }
  pipes.waitForDeath()
}

main()
