// spec.participants of a FederatedRound: which nodes are asked, and when. operator/federated-round/planner applies it.
import * as z from 'zod'
import { ATOMIC, LabelSelector, ObjectName } from '../common/kubernetes.ts'
import { patternString, rule, validations, type Rule } from '../common/rules.ts'
import { TimeWindow } from '../common/time-window.ts'
import { strategyType } from './aggregation.ts'
import { Readmit } from './rejections.ts'

const Selection = z
  .object({
    type: z
      .enum(['Random', 'Utility'])
      .default('Random')
      .describe(
        'Random: every node has the same chance. Utility: prefers nodes with many samples, a high loss and a short round time (Oort, Lai et al. 2021).',
      ),
  })
  .meta(ATOMIC)
  .describe(
    'How each round chooses its nodes. If this field is set, rounds skip the nodes that are expected to miss the deadline. Now and then, a round asks a skipped node again, to see whether it has become faster, unless its declared link is too slow. If this field is unset, the choice is random and includes slow nodes.',
  )

export const Participants = z
  .object({
    profiles: z
      .array(ObjectName)
      .min(1)
      .max(32)
      .meta({ 'x-kubernetes-list-type': 'set' })
      .describe(
        'DeviceProfiles in the same namespace whose nodes may participate. They define where the data set is.',
      ),
    nodeSelector: LabelSelector.optional().describe('Further restricts the nodes of the profiles.'),
    perRound: z
      .int()
      .min(1)
      .max(10000)
      .optional()
      .describe(
        'Maximum number of nodes that are chosen for each round. overProvision adds spare nodes to this number, and `selection` may add a slow node to test it again. With FedBuff, this is the maximum number of nodes that train at once. Default: every matching Ready node.',
      ),
    overProvision: z
      .number()
      .min(1)
      .max(3)
      .optional()
      .describe(
        'Makes a round ask more nodes than it needs: perRound times this factor, rounded up. With 1.3 and perRound 10, a round asks 13 nodes and closes with the first 10 updates. If unset, the round waits for every node that it asked.',
      ),
    selection: Selection.optional(),
    minCharge: patternString(/^([1-9][0-9]?|100)%$/, 4, 'a percentage from 1% to 100%')
      .optional()
      .describe('Minimum charge that a node on battery needs to take part in a round, such as 40%.'),
    maxRefusals: z
      .int()
      .min(1)
      .max(100)
      .optional()
      .describe(
        "Once this many of a node's updates have been rejected, rounds stop choosing the node. In one round, at most ten rejections count against a node. Unlimited if unset.",
      ),
    readmit: Readmit.optional(),
    windows: z
      .array(TimeWindow)
      .min(1)
      .max(8)
      .optional()
      .meta({ 'x-kubernetes-list-type': 'atomic' })
      .describe(
        "Time windows in which rounds may run. A round starts only if the window stays open long enough for the round's training and evaluation deadlines. If even the whole window is too short for that, a round may start in the first half of the window. Windows that touch or overlap count as one. If unset, rounds may run at any time.",
      ),
  })
  .meta(
    validations(
      rule(
        '!has(self.overProvision) || has(self.perRound)',
        'overProvision requires perRound, the number of updates that closes a round',
        {
          fieldPath: '.overProvision',
        },
      ),
      rule(
        '!has(self.readmit) || has(self.maxRefusals)',
        'readmit has no effect without maxRefusals; remove it',
        {
          fieldPath: '.readmit',
        },
      ),
    ),
  )
  .describe('Selects the participating nodes.')

export const participantsRules: Rule[] = [
  rule(
    `!has(self.participants.overProvision) || ${strategyType} != 'FedBuff'`,
    'FedBuff already closes a round with fedBuff.bufferSize updates: remove participants.overProvision and raise participants.perRound',
    { fieldPath: '.participants.overProvision' },
  ),
]

/** A campaign that waits for one of these reasons is doing what it was told: no deadline runs, and no alert fires. */
export const isPauseReason = (reason: string | undefined): boolean =>
  ['OutsideWindow', 'DataAllowanceUsed', 'LowCharge', 'AwaitingApproval'].includes(reason ?? '')
