// All stored formats that have a recorded sample, by the release that introduced them.
import {
  BEFORE_PRIVACY,
  isBefore,
  type Release,
  RELEASES,
  WITH_PLANTS,
  WITH_PRIVACY,
  WITH_SITES,
  WITH_TREES,
} from '../release.ts'
import type { Formats } from './format.ts'
import { AGENT_FORMATS } from './formats/agent.ts'
import { AGENT_RESTART_FORMATS } from './formats/agent-restart.ts'
import { BACKUP_FORMATS } from './formats/backup.ts'
import { CAMPAIGN_FORMATS } from './formats/campaign.ts'
import { CAMPAIGN_EDIT_FORMATS } from './formats/campaign-edits.ts'
import { CLASS_WEIGHT_FORMATS } from './formats/class-weights.ts'
import { COLLECTOR_FORMATS } from './formats/collector.ts'
import { COLLECTOR_FOLDER_FORMATS } from './formats/collector-folders.ts'
import { EARLIER_FORMATS } from './formats/earlier.ts'
import { EXTENDED_FORMATS } from './formats/extended.ts'
import { FLOWER_FORMATS } from './formats/flower.ts'
import { GRAPH_FORMATS } from './formats/graphs.ts'
import { GROUP_FORMATS } from './formats/groups.ts'
import { HISTORY_FORMATS } from './formats/history.ts'
import { HUB_FORMATS } from './formats/hub.ts'
import { KEPT_RUN_FORMATS } from './formats/kept-run.ts'
import { MASKING_FORMATS } from './formats/masking.ts'
import { MODEL_FILE_FORMATS } from './formats/model-files.ts'
import { MODEL_INPUT_FORMATS } from './formats/model-inputs.ts'
import { PRIVACY_FORMATS } from './formats/privacy.ts'
import { QUANTIZED_FORMATS } from './formats/quantized.ts'
import { ROLLOUT_RISK_FORMATS } from './formats/rollout-risks.ts'
import { SCORE_FORMATS } from './formats/scores.ts'
import { ADDED_SITE_FORMATS } from './formats/site-additions.ts'
import { SITE_COLLECTION_FORMATS } from './formats/site-collection.ts'
import { SITE_DECISION_FORMATS } from './formats/site-decisions.ts'
import { SITE_DOCUMENT_FORMATS } from './formats/site-documents.ts'
import { SITE_STATE_FORMATS } from './formats/site-state.ts'
import { TRAINED_SAMPLE_FORMATS } from './formats/trained-samples.ts'
import { TRAINING_POD_FORMATS } from './formats/training-pod.ts'
import { TREE_FORMATS } from './formats/trees.ts'

/** The tests in ../folders cover the formats of the first release. */
const INTRODUCED: Partial<Record<Release, Formats>> = {
  [BEFORE_PRIVACY]: EARLIER_FORMATS,
  [WITH_PRIVACY]: {
    ...HUB_FORMATS,
    ...CAMPAIGN_FORMATS,
    ...HISTORY_FORMATS,
    ...PRIVACY_FORMATS,
    ...MASKING_FORMATS,
    ...TRAINING_POD_FORMATS,
    ...AGENT_FORMATS,
    ...COLLECTOR_FORMATS,
    ...MODEL_FILE_FORMATS,
    ...GRAPH_FORMATS,
  },
  [WITH_SITES]: {
    ...EXTENDED_FORMATS,
    ...KEPT_RUN_FORMATS,
    ...MODEL_INPUT_FORMATS,
    ...QUANTIZED_FORMATS,
    ...SITE_DECISION_FORMATS,
    ...SITE_DOCUMENT_FORMATS,
    ...SITE_STATE_FORMATS,
  },
  [WITH_TREES]: {
    ...AGENT_RESTART_FORMATS,
    ...BACKUP_FORMATS,
    ...FLOWER_FORMATS,
    ...GROUP_FORMATS,
    ...SCORE_FORMATS,
    ...ADDED_SITE_FORMATS,
    ...TRAINED_SAMPLE_FORMATS,
    ...TREE_FORMATS,
  },
  [WITH_PLANTS]: {
    ...CAMPAIGN_EDIT_FORMATS,
    ...CLASS_WEIGHT_FORMATS,
    ...COLLECTOR_FOLDER_FORMATS,
    ...ROLLOUT_RISK_FORMATS,
    ...SITE_COLLECTION_FORMATS,
  },
}

/** Returns the formats that the release writes. */
export function getFormats(release: Release): Formats {
  const earlier = RELEASES.filter((each) => !isBefore(release, each))
  return Object.fromEntries(earlier.flatMap((each) => Object.entries(INTRODUCED[each] ?? {})))
}
