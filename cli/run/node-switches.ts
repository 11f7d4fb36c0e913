// Applies `tributary node stop` and `start` to this run.
import { resolve } from 'node:path'
import { sanitize } from '#insights/sanitize.ts'
import { sleepUnlessAborted } from '#util/sleep.ts'
import type { CampaignFolder } from '#local/folder/campaign-folder.ts'
import { announceRun, isSwitchedOff } from '#local/node-switches.ts'
import type { LocalCampaign } from './local-campaign.ts'

const POLL_MS = 250

export function followNodeSwitches(
  { power }: LocalCampaign,
  folder: CampaignFolder,
  { root, print }: { root: string; print: (line: string) => void },
): AsyncDisposable {
  const nodes = folder.nodes.map(({ metadata }) => metadata.name)
  announceRun(root, { folder: resolve(folder.path), nodes })
  const stopping = new AbortController()
  const follow = async (): Promise<void> => {
    while (!stopping.signal.aborted) {
      for (const node of nodes.filter((each) => isSwitchedOff(root, each) !== power.isOff(each))) {
        await (power.isOff(node) ? power.switchOn(node) : power.switchOff(node))
        print(sanitize(`node ${node} is ${power.isOff(node) ? 'stopped' : 'running again'}`))
      }
      await sleepUnlessAborted(POLL_MS, stopping.signal)
    }
  }
  const done = follow()
  return {
    [Symbol.asyncDispose]: async () => {
      stopping.abort()
      await done
    },
  }
}
