// A compiler worker that dies on its first run, as if OOM-killed. It uses the job's model path as a marker file.
import { existsSync, writeFileSync } from 'node:fs'
import { ownRole } from '#util/process/role.ts'
import { serveParent } from '#util/process/serve-parent.ts'
import type { CompilerWork } from '../compiler/jobs.ts'

async function perform(work: unknown): Promise<unknown> {
  const { job } = work as CompilerWork
  if (job.kind !== 'admit') throw new Error(`this fake worker does not support ${job.kind}`)
  if (existsSync(job.model)) return Promise.resolve({ parameterCount: 1 })
  writeFileSync(job.model, '')
  process.kill(process.pid, 'SIGKILL')
  return new Promise(() => undefined)
}

if (ownRole() === 'compiler') await serveParent(perform)
