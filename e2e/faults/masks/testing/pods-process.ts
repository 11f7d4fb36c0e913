// Runs some of a scenario's training pods in a process that can be killed. Takes JSON settings as its argument.
import { existsSync, readFileSync } from 'node:fs'
import { flushCompileCache } from 'node:module'
import { join } from 'node:path'
import { runSyntheticPod } from '#e2e/loopback/testing/synthetic-pod.ts'
import { podToken } from '#hub/testing/fakes.ts'
import { dropsOut, getUpdate, nodeName, PROTECTION, type Scenario } from '../scenario.ts'

export interface PodsSettings {
  readonly scenario: Scenario
  readonly indexes: readonly number[]
  /** Has the pods' directories, and the current round in the file `round`. */
  readonly folder: string
  readonly operatorKey: string
  readonly port: number
  readonly authority: string
}

const { scenario, indexes, folder, operatorKey, port, authority } = JSON.parse(
  process.argv[2] ?? '',
) as PodsSettings

/** Every request needs the token. Without it, a pod that has trained can use only the stream that it already has. */
async function readToken(index: number): Promise<string> {
  const round = Number(readFileSync(join(folder, 'round'), 'utf8'))
  const hasTrained = existsSync(join(folder, nodeName(index), 'outbox', `${round}.update`))
  if (hasTrained && dropsOut(scenario, index, round)) throw new Error('the node has dropped out')
  return Promise.resolve(podToken(nodeName(index)))
}

flushCompileCache()
process.stdout.write('started\n')
await Promise.all(
  indexes.map(async (index) =>
    runSyntheticPod({
      node: nodeName(index),
      folder,
      operatorKey,
      protection: PROTECTION,
      signal: new AbortController().signal,
      hub: { host: '127.0.0.1', port, authority, readToken: async () => readToken(index) },
      train: (round) => getUpdate(index, round),
    }),
  ),
)
