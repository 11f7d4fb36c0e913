// Runs the programs of the first release. Only `make faults` runs this file; `make test` uses that release's recordings.
import { FIRST_RELEASE } from '../release.ts'
import { describeMixedCampaign } from './mixed-campaign.ts'
import { describeNewerFeatures } from './newer-features.ts'
import { describeMissingProtection } from './protection.ts'
import { describeTfliteManifest } from './tflite-manifest.ts'

describeMixedCampaign(FIRST_RELEASE)
describeNewerFeatures(FIRST_RELEASE)
describeMissingProtection(FIRST_RELEASE)
describeTfliteManifest(FIRST_RELEASE)
