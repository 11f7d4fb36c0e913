// A test program that uses up its file descriptors and then tries to spawn a child.
import { closeSync, openSync } from 'node:fs'
import { runInChild } from '../child.ts'

const files: number[] = []
const entry = new URL('./work.ts', import.meta.url)
try {
  for (;;) files.push(openSync('/dev/null', 'r'))
} catch {
  const work = runInChild({ kind: 'hang' }, { entry, role: 'test', memoryBytes: 2 ** 28, timeoutMs: 60_000 })
  const error: unknown = await work.catch((thrown: unknown) => thrown)
  for (const file of files) closeSync(file)
  console.log(String(error))
}
