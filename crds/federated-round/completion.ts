// spec.completion of a FederatedRound: when a round closes.
import * as z from 'zod'
import { rule, type Rule, seconds } from '../common/rules.ts'

/** The hub needs up to 28 s to notice a link that was cut without a TCP reset. It cannot honor a shorter timeout. */
const MIN_OFFLINE_SECONDS = 30
/** Long enough for a pod's restart or a brief outage. */
export const DEFAULT_OFFLINE_SECONDS = 60
export const MAX_QUORUM = 10000
const WEEK_SECONDS = 604800

/** CEL: the most updates that a round may need. An open quorum rises to what a strategy or a mask needs, up to perRound. */
export const QUORUM_LIMIT = `(has(self.completion.minUpdates) ? self.completion.minUpdates : has(self.participants.perRound) ? self.participants.perRound : ${MAX_QUORUM})`

/** For the messages of rules that read QUORUM_LIMIT. */
export const AND_PER_ROUND = '; participants.perRound must allow as many'

export const Completion = z
  .object({
    minUpdates: z
      .int()
      .min(1)
      .max(MAX_QUORUM)
      .optional()
      .describe(
        'The quorum: the number of accepted updates that a round needs by its deadline. A round starts only if at least this many nodes are eligible. Default: a majority of the matching nodes, or of participants.perRound if that is less, and at least what the strategy and masks need. Nodes that are offline or cannot read their data count as missing.',
      ),
    deadlineSeconds: seconds(1, WEEK_SECONDS)
      .default(600)
      .describe(
        'Seconds after which a round closes with the updates received so far. Each attempt at the round gets this time anew.',
      ),
    offlineSeconds: seconds(MIN_OFFLINE_SECONDS, WEEK_SECONDS)
      .optional()
      .describe(
        `A round that has its quorum stops waiting for a node that has been silent for this many seconds. If that node's update still arrives, lateUpdates decides whether it counts. An edit of this field also applies to the open round. Set ${WEEK_SECONDS} to wait until the deadline, so that nodes can train offline. Default: ${DEFAULT_OFFLINE_SECONDS}, except with a Nodes guarantee, which always waits.`,
      ),
    maxAttempts: z
      .int()
      .min(1)
      .max(100)
      .default(3)
      .describe(
        'Number of attempts that a round gets to reach its quorum. After that, the campaign fails with QuorumNotReached. Accepted updates carry over to the next attempt. If the last attempt has ended but late updates then fill the quorum, the round gets one extra attempt to merge them.',
      ),
  })
  .prefault({})
  .describe('When a round is complete.')

export const completionRules: Rule[] = [
  rule(
    '!has(self.participants.perRound) || !has(self.completion.minUpdates) || self.participants.perRound >= self.completion.minUpdates',
    'participants.perRound must be at least completion.minUpdates, or no round can reach its quorum',
    { fieldPath: '.participants.perRound' },
  ),
]
