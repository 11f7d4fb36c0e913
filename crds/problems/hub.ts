// Advice for the reasons whose cause is the hub, whichever kind reports them.
import { type Advice, critical, warning } from './advice.ts'
import { HUB_LOG } from './commands.ts'
import type { Row } from './row.ts'

const SHOW_VOLUME = 'kubectl get persistentvolumeclaim -n {system} data-tributary-hub-0'
const MAKE_ROOM =
  "Enlarge the hub's volume (see Upgrade in the chart's README). Or free space: set spec.revisionHistoryLimit on EdgeModels and delete old FederatedRounds."

export const describeOutage = (state: 'unreachable' | 'down'): string =>
  `The hub is ${state}. Campaigns and rollouts wait and their statuses are stale.`

const ofHub = (advice: Advice): Advice => ({ ...advice, isOfHub: true })

export const HUB_ADVICE = {
  HubUnreachable: ofHub(
    critical(
      describeOutage('unreachable'),
      "Check the hub's pod and its node. Everything resumes when the hub is back.",
      'kubectl describe pod -n {system} tributary-hub-0',
    ),
  ),
  KeysChanged: ofHub(
    critical(
      'The keys have changed: the hub and the operator have different certificates. Campaigns and rollouts wait. If the signing key is new too, an agent that restarts serves nothing.',
      'Restore the Secrets (docs/guides/backup.md). Or keep the new keys: restart the operator, the hub and the agents, and delete the training pods (docs/guides/operations.md).',
      'kubectl get secrets,pods -n {system}',
    ),
  ),
  DiskFull: ofHub(
    critical(
      "The hub's disk is full. Rounds and rollouts wait; no accepted update is lost.",
      MAKE_ROOM,
      SHOW_VOLUME,
    ),
  ),
  VolumeAlmostFull: ofHub(warning("The hub's disk is almost full.", MAKE_ROOM, SHOW_VOLUME)),
  HubDataLost: ofHub(
    critical(
      'The hub has lost data: its volume was emptied, or restored from an older backup. Running agents keep serving, and upload their versions to the hub.',
      "Recreate the campaigns that failed. A PrivacyBudget charges all rounds that they had reserved, unless the data's owner lowers the charge. If a model does not recover, restore the volume, or list the lost versions in spec.recovery.skipVersions (docs/guides/backup.md).",
      HUB_LOG,
    ),
  ),
  HubOutdated: ofHub(
    critical(
      'The hub runs another release than the operator, so it gets no new plans. Agents keep serving.',
      "Finish the chart's upgrade or rollback, so that hub and operator run the same image.",
      'kubectl get statefulset,deployment -n {system} -o wide',
    ),
  ),
}

/** A permanent error. It concerns one object, so it says nothing about the hub's health. */
export const hubRejected = (
  conditions: Row['conditions'],
): Omit<Row, 'message'> & { message: (cause: string) => string } => ({
  conditions,
  brief: 'the hub rejects this object',
  message: (cause: string) => `the hub rejects this object: ${cause}. Undo the last edit`,
  advice: critical(
    'The hub is running, but rejects this object, so the object makes no progress. Nodes keep serving.',
    "Correct what the message names. If the API server rejects that as immutable, roll Tributary back to the previous release and undo the edit there. Recreating the object also works, but deletes an EdgeModel's versions, so save them with tributary pull. If the spec is right, read the hub's log.",
    HUB_LOG,
  ),
})
