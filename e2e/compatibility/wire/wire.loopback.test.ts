// Runs campaigns with the programs of each release but the first, which first-release.oracle.test.ts covers.
import { FIRST_RELEASE, RELEASES } from '../release.ts'
import { describeMixedCampaign } from './mixed-campaign.ts'

for (const release of RELEASES) if (release !== FIRST_RELEASE) describeMixedCampaign(release)
