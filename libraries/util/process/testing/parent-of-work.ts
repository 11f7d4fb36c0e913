// A parent process for tests to kill. Its child runs a task that blocks the event loop.
import { runInChild } from '../child.ts'
import type { TestWork } from './work.ts'

const entry = new URL('./work.ts', import.meta.url)
const work: TestWork = { kind: 'hang', file: process.argv[2] ?? '' }
await runInChild(work, { entry, role: 'test', memoryBytes: 2 ** 28, timeoutMs: 600_000 })
