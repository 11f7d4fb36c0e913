// Runs campaigns with the programs of the last release.
import { LAST_RELEASE } from '../release.ts'
import { describeMixedCampaign } from './mixed-campaign.ts'
import { describeProtection } from './protection.ts'

describeMixedCampaign(LAST_RELEASE)
describeProtection(LAST_RELEASE)
