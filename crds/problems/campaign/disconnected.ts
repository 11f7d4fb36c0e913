// The texts that the status and `tributary why` show while a round waits for disconnected nodes. During this wait, the
// condition Progressing still has its usual reason, RoundRunning.
import { andMore } from '#util/text/shorten.ts'
import { type Advice, info } from '../advice.ts'
import { DESCRIBE_CAMPAIGN, EDIT_CAMPAIGN } from '../commands.ts'
import type { DisconnectedDetails } from '../details.ts'

interface Settings {
  readonly completion: { readonly offlineSeconds?: number | undefined; readonly deadlineSeconds: number }
  readonly privacy?: { readonly guarantee?: { readonly type: string } | undefined } | undefined
}

const FIELD = 'spec.completion.offlineSeconds'
const CHECK = 'Check the power and network of these nodes.'

/** Returns a `note` for the end of the condition's message, and the `next` step and `command` for `tributary why`. */
function chooseRemedy({ areNeeded }: DisconnectedDetails, { completion, privacy }: Settings) {
  if (areNeeded)
    return {
      note: `the quorum is out of reach otherwise, so ${FIELD} does not apply`,
      next: `${CHECK} The quorum needs them, so ${FIELD} does not apply; to train with fewer nodes, lower spec.completion.minUpdates, or the minUpdates of their zone.`,
      command: DESCRIBE_CAMPAIGN,
    }
  if (privacy?.guarantee?.type === 'Nodes')
    return {
      note: `a Nodes guarantee does not allow ${FIELD}`,
      next: `${CHECK} A Nodes guarantee does not allow ${FIELD}, so only the deadlines limit the wait.`,
      command: DESCRIBE_CAMPAIGN,
    }
  if ((completion.offlineSeconds ?? Infinity) > completion.deadlineSeconds)
    return {
      note: `set ${FIELD} to limit such waits`,
      next: `Unless nodes are meant to train offline, set ${FIELD}, for example to 60. It also applies to this round.`,
      command: EDIT_CAMPAIGN,
    }
  return {
    note: `${FIELD} is ${completion.offlineSeconds}`,
    next: `No action is needed: with its quorum, the round stops waiting for a node that has been offline for ${completion.offlineSeconds} s (${FIELD}).`,
  }
}

function formatNodes({ nodes, count }: DisconnectedDetails): string {
  return `disconnected node${count === 1 ? '' : 's'} ${nodes.join(', ')}${andMore(count - nodes.length)}`
}

/** The message states when the wait ends, not the time left, so that the status does not change during the wait. */
export function describeDisconnected(details: DisconnectedDetails, spec: Settings): string {
  return `waiting until ${details.until} for ${formatNodes(details)}; ${chooseRemedy(details, spec).note}`
}

/** @param timeLeft how much longer the round may wait, such as "9 min" */
export function adviseOnDisconnected(details: DisconnectedDetails, spec: Settings, timeLeft: string): Advice {
  const { next, command } = chooseRemedy(details, spec)
  return info(`The round waits up to ${timeLeft} more for ${formatNodes(details)}.`, next, command)
}
