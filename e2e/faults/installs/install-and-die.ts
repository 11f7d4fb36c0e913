// Installs the desired models and kills its own process before or during a chosen file system operation.
// Usage: node install-and-die.ts <CrashingInstall as JSON>
import { createPublicKey } from 'node:crypto'
import promises from 'node:fs/promises'
import { syncBuiltinESMExports } from 'node:module'

import type { InstallTarget } from '#edge-agent/model-server/install/install-version.ts'
import type { ModelThread } from '#edge-agent/model-server/runtime/model-thread.ts'

import type { AgentDirs } from './agent.ts'

export interface CrashingInstall {
  readonly folders: AgentDirs
  readonly wanted: readonly InstallTarget[]
  readonly publicKey: string
  readonly step: number
  readonly isUnderWay: boolean
}

const { folders, wanted, publicKey, step, isUnderWay } = JSON.parse(process.argv[2] ?? '') as CrashingInstall

let steps = 0
let isCounting = false
for (const name of ['mkdir', 'open', 'rename', 'rm', 'copyFile'] as const) {
  const original = promises[name] as (...args: unknown[]) => Promise<unknown>
  const counted = async (...args: unknown[]): Promise<unknown> => {
    const isLast = isCounting && ++steps === step
    if (isLast && !isUnderWay) process.kill(process.pid, 'SIGKILL')
    const operation = original(...args)
    if (isLast) setImmediate(() => process.kill(process.pid, 'SIGKILL'))
    return await operation
  }
  Object.assign(promises, { [name]: counted })
}
syncBuiltinESMExports()

const { createInstallerContext } = await import('./agent.ts')
const { installModels } = await import('#edge-agent/model-server/install/install.ts')
const { restoreModels } = await import('#edge-agent/model-server/install/restore.ts')

// A stub thread is enough, because this process serves no requests. The parent process loads the models later.
const thread = {
  alive: true,
  threads: 1,
  retire: async () => Promise.resolve(),
  terminate: async () => Promise.resolve(),
}
const agent = createInstallerContext(folders, [createPublicKey(publicKey)], async () =>
  Promise.resolve(thread as unknown as ModelThread),
)
await restoreModels(agent)
isCounting = true
await installModels(agent, wanted, new AbortController().signal)
// Exit only if the chosen operation was never reached. Otherwise wait for the pending SIGKILL.
if (steps < step) process.exit()
