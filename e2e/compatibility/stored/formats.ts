// All stored formats that have a recorded sample, by the release that introduced them.
import { BEFORE_PRIVACY, isBefore, type Release, RELEASES, WITH_PRIVACY } from '../release.ts'
import type { Formats } from './format.ts'
import { AGENT_FORMATS } from './formats/agent.ts'
import { CAMPAIGN_FORMATS } from './formats/campaign.ts'
import { COLLECTOR_FORMATS } from './formats/collector.ts'
import { EARLIER_FORMATS } from './formats/earlier.ts'
import { GRAPH_FORMATS } from './formats/graphs.ts'
import { HISTORY_FORMATS } from './formats/history.ts'
import { HUB_FORMATS } from './formats/hub.ts'
import { MASKING_FORMATS } from './formats/masking.ts'
import { MODEL_FILE_FORMATS } from './formats/model-files.ts'
import { PRIVACY_FORMATS } from './formats/privacy.ts'
import { TRAINING_POD_FORMATS } from './formats/training-pod.ts'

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
}

/** Returns the formats that the release writes. */
export function getFormats(release: Release): Formats {
  const earlier = RELEASES.filter((each) => !isBefore(release, each))
  return Object.fromEntries(earlier.flatMap((each) => Object.entries(INTRODUCED[each] ?? {})))
}
