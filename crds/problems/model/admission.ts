// The reasons that describe an EdgeModel's source, and its state on the hub.
import { critical, info, warning } from '../advice.ts'
import { EDIT_MODEL, HUB_LOG, VERSIONS } from '../commands.ts'
import { HUB_ADVICE, hubRejected } from '../hub.ts'
import type { Rows } from '../row.ts'

const CHECK_SOURCE =
  'Check spec.source.storageUri and its credentials. Also check that the hub can reach that address.'

export const ADMISSION = {
  Admitting: {
    conditions: { Admitted: 'None', RolledOut: 'None' },
    phase: 'Admitting',
    advice: info(
      'The hub is reading the model file.',
      "Wait. If it takes long, read the hub's log.",
      HUB_LOG,
    ),
  },
  ModelRefused: {
    conditions: { Admitted: 'Warning' },
    message: (reason: string, cause: string) => `${reason}: ${cause}`,
    phase: 'Refused',
    brief: 'the hub rejected the model file',
    advice: critical(
      'The hub rejected the model file, so the model has no version.',
      "Correct spec.source, or push another file. If memory is the cause, raise the chart's hub.resources.limits.memory.",
      EDIT_MODEL,
    ),
  },
  HubDataLost: {
    conditions: { Admitted: 'Warning', RolledOut: 'None' },
    message: (hasRecord: boolean, version: number) =>
      `the hub has ${hasRecord ? 'an older' : 'no'} record of this EdgeModel, whose status lists version ${version}; running agents keep their current version`,
    phase: 'Recovering',
    advice: HUB_ADVICE.HubDataLost,
  },
  AdoptionRequired: {
    conditions: { Admitted: 'Warning', RolledOut: 'None' },
    phase: 'Recovering',
    brief: 'earlier versions exist; adopt or discard them',
    advice: critical(
      'The hub or the nodes have versions of an earlier EdgeModel with this name. Running agents keep serving them.',
      'To keep these versions, set spec.recovery.adopt to the UID in the message. To delete them, set spec.recovery.discard to that UID.',
      EDIT_MODEL,
    ),
  },
  AwaitingPush: {
    conditions: { Admitted: 'None' },
    phase: 'AwaitingPush',
    brief: 'has no model file; push one',
    advice: warning(
      'The model has no file yet.',
      'Push one, or set spec.source.',
      'kubectl tributary push -n {namespace} {name} MODEL_FILE',
    ),
  },
  SourceUnreachable: {
    conditions: { Admitted: 'Warning', SourceImported: 'Warning' },
    message: (reason: string, cause: string) => `${reason}: ${cause}; the hub will retry`,
    brief: 'cannot fetch spec.source',
    advice: {
      ...critical('The hub cannot fetch the model file. It retries.', CHECK_SOURCE, EDIT_MODEL),
      byCondition: {
        SourceImported: warning(
          'The hub cannot fetch the changed source. It retries; existing versions keep serving.',
          CHECK_SOURCE,
          EDIT_MODEL,
        ),
      },
    },
  },
  Importing: {
    conditions: { SourceImported: 'None' },
    advice: info('The hub is reading the changed source.', 'Wait for the new version.', VERSIONS),
  },
  SourceRejected: {
    conditions: { SourceImported: 'Warning' },
    brief: 'the hub rejected the new spec.source',
    advice: warning(
      'The hub rejected the changed source. Existing versions keep serving.',
      'Set spec.source to a file that fits the current version (docs/guides/versions.md).',
      EDIT_MODEL,
    ),
  },
  AlreadyInLineage: {
    conditions: { SourceImported: 'Normal' },
    brief: 'spec.source is an old version; not imported',
    advice: info(
      'The file in spec.source is identical to an earlier version, so the hub made no new version.',
      'To return to the earlier version, pin it with spec.rollout.version. To import the file as a new version, set spec.source.force.',
      VERSIONS,
    ),
  },
  SourceNotRead: {
    conditions: { SourceImported: 'Warning' },
    advice: info(
      'After a restore, the model kept its earlier versions, and the hub did not import spec.source.',
      'To import it, change spec.source.revision.',
      EDIT_MODEL,
    ),
  },
  ConfigMapChanged: {
    brief: 'ConfigMap changed; raise spec.source.revision to import',
    conditions: { SourceCurrent: 'Warning' },
    message: (name: string, key: string, edits: readonly string[]) =>
      `${key} in ConfigMap ${name} differs from the file that the hub read; to import it, set spec.source.${edits.join(' and spec.source.')}`,
    advice: warning(
      'The file in the ConfigMap of spec.source has changed. The hub does not import it automatically, because the file could replace a trained model.',
      'To import the file, set the fields of spec.source that the message names, usually spec.source.revision. Otherwise put the earlier file back.',
      EDIT_MODEL,
    ),
  },
  Imported: { conditions: { SourceImported: 'None' } },
  HubUnreachable: {
    conditions: { Admitted: 'None', RolledOut: 'None', Published: 'None', Drifted: 'None' },
    advice: HUB_ADVICE.HubUnreachable,
  },
  HubRejected: hubRejected({ Admitted: 'Warning', RolledOut: 'None', Published: 'None', Drifted: 'None' }),
  HubOutdated: {
    conditions: { Admitted: 'None', RolledOut: 'None', Published: 'None', Drifted: 'None' },
    advice: HUB_ADVICE.HubOutdated,
  },
  Admitted: {
    conditions: { Admitted: 'Normal' },
    message: (parameters: number) =>
      // A tree ensemble has none, but a campaign can still grow trees from it.
      parameters === 0
        ? 'the hub has admitted the model'
        : `the model has ${parameters} trainable parameters`,
  },
} satisfies Rows
