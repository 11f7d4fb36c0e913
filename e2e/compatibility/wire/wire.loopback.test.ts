// Runs campaigns with the programs of the last release. The *.oracle.test.ts files cover the earlier ones.
import { LAST_RELEASE } from '../release.ts'
import { describeMixedCampaign } from './mixed-campaign.ts'
import { describeProtection } from './protection.ts'

describeMixedCampaign(LAST_RELEASE)
describeProtection(LAST_RELEASE)
