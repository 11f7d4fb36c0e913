import { execFile, spawn } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { describe, expect, it } from 'vitest'
import { ensureAddon } from '#kernels/native/build.ts'
import { ChildProcessError, runInChild } from './child.ts'
import type { TestWork } from './testing/work.ts'

await ensureAddon()
const MIB = 1024 * 1024
const options = {
  entry: new URL('./testing/work.ts', import.meta.url),
  role: 'test',
  memoryBytes: 200 * MIB,
  timeoutMs: 60_000,
}
const perform = async (work: TestWork, changes = {}): Promise<unknown> =>
  runInChild(work, { ...options, ...changes })

describe('runInChild', () => {
  it('returns the result of the task', async () => {
    const values = Float32Array.of(1, 2.5)
    expect(await perform({ kind: 'double', values })).toEqual(Float32Array.of(2, 5))
  })

  it('rejects with the error that the task threw', async () => {
    await expect(perform({ kind: 'refuse' })).rejects.toMatchObject({
      name: 'RangeError',
      message: 'this cannot be done',
    })
  })

  it('allows allocations below the memory limit', async () => {
    expect(await perform({ kind: 'take', bytes: 100 * MIB })).toBe(100 * MIB)
  })

  it.each<TestWork>([{ kind: 'take', bytes: 250 * MIB }, { kind: 'grow heap' }])(
    'rejects a task that exceeds the memory limit: $kind',
    async (work) => {
      const rejected = expect(perform(work)).rejects
      await rejected.toThrow('it needs more memory than the 200 MiB limit')
    },
  )

  it('times out a task that hangs', async () => {
    const rejected = perform({ kind: 'hang' }, { timeoutMs: 500 })
    await expect(rejected).rejects.toEqual(new ChildProcessError('time', 'it took longer than 0.5 s'))
  })

  it('reports the signal of a crash', async () => {
    await expect(perform({ kind: 'crash' })).rejects.toMatchObject({
      failure: 'crash',
      message: expect.stringContaining('SIGABRT') as string,
    } satisfies Partial<ChildProcessError>)
  })

  it('reports SIGKILL as a probable OOM kill', async () => {
    await expect(perform({ kind: 'be killed' })).rejects.toMatchObject({
      failure: 'memory',
      wasKilled: true,
      message: 'it was killed, probably by the OOM killer; its memory limit is 200 MiB',
    } satisfies Partial<ChildProcessError>)
  })

  it('does not crash the parent when the child cannot be spawned', async () => {
    const parent = fileURLToPath(new URL('./testing/without-descriptors.ts', import.meta.url))
    const limited = ['-c', 'ulimit -n 80 && exec "$0" "$1"', process.execPath, parent]
    const { stdout } = await promisify(execFile)('sh', limited)
    expect(stdout).toMatch(/^Error: spawn .* EMFILE\n$/)
  })

  it('stops the child when the parent dies, even if the child is blocking its event loop', async () => {
    const dir = mkdtempSync(join(tmpdir(), 'child-'))
    const file = join(dir, 'number')
    const program = fileURLToPath(new URL('./testing/parent-of-work.ts', import.meta.url))
    const parent = spawn(process.execPath, [program, file], { stdio: 'ignore' })
    try {
      await expect.poll(() => readText(file)).toMatch(/^\d+$/)
      const child = readText(file)
      expect(readProcessState(child)).toMatch(/[RSD]/)
      parent.kill('SIGKILL')
      await expect.poll(() => readProcessState(child)).toMatch(/^(gone|Z)$/)
    } finally {
      parent.kill('SIGKILL')
      if (readProcessState(readText(file)) === 'R') process.kill(Number(readText(file)), 'SIGKILL')
      rmSync(dir, { recursive: true })
    }
  })

  it('rejects with the abort reason when the signal is aborted', async () => {
    const controller = new AbortController()
    const work = perform({ kind: 'hang' }, { signal: controller.signal })
    controller.abort(new Error('deleted'))
    await expect(work).rejects.toThrow('deleted')
  })
})

function readText(file: string): string {
  try {
    return readFileSync(file, 'utf8')
  } catch {
    return ''
  }
}

/** The process state letter from proc(5). Z (zombie) means exited but not yet reaped. */
function readProcessState(process: string): string {
  return /\) (\w) /.exec(readText(`/proc/${process}/stat`))?.[1] ?? 'gone'
}
