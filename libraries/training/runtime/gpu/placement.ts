/* Finds the operators of a GPU session that fell back to the CPU. ONNX Runtime reports this only in a profile. */
import { mkdtemp, readdir, readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'

import * as z from 'zod'

import { InferenceSession } from '../../onnx/onnx-runtime.ts'

import type { LoadedGraph } from '../loaded-graph.ts'

const Profile = z.array(
  z.object({ args: z.object({ op_name: z.string().optional(), provider: z.string().optional() }) }),
)

export interface ProfiledGraph extends LoadedGraph {
  /** Sorted. Empty before the first run. */
  operatorsOnCpu: () => readonly string[]
}

/** Profiles the first run. The profile contains names and shapes but no tensor values. */
export async function loadProfiled(
  file: Uint8Array,
  options: InferenceSession.SessionOptions,
  scratchDir: string,
): Promise<ProfiledGraph> {
  const dir = await mkdtemp(join(scratchDir, 'profile-'))
  const remove = async (): Promise<void> => await rm(dir, { recursive: true, force: true })
  const profiled = { ...options, enableProfiling: true, profileFilePrefix: join(dir, 'run') }
  const session = await InferenceSession.create(file, profiled).catch(async (error: unknown) => {
    await remove()
    throw error
  })
  let operators: readonly string[] | undefined
  return {
    run: async (feeds) => {
      const outputs = await session.run(feeds)
      if (operators) return outputs
      session.endProfiling()
      // A full disk can truncate the profile. An unreadable profile must not stop training.
      operators = await readCpuOperators(dir).catch(() => [])
      await remove()
      return outputs
    },
    operatorsOnCpu: () => operators ?? [],
    release: async () => {
      await session.release()
      await remove()
    },
  }
}

async function readCpuOperators(dir: string): Promise<string[]> {
  const [name = ''] = await readdir(dir)
  const events = Profile.parse(JSON.parse(await readFile(join(dir, name), 'utf8')))
  const onCpu = events.filter(({ args }) => args.provider === 'CPUExecutionProvider')
  return [...new Set(onCpu.flatMap(({ args }) => args.op_name ?? []))].sort()
}
