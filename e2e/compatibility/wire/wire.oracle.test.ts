// Runs campaigns with the programs of the releases between the first and the last one.
import { FIRST_RELEASE, LAST_RELEASE, RELEASES } from '../release.ts'
import { describeMixedCampaign } from './mixed-campaign.ts'

for (const release of RELEASES)
  if (release !== FIRST_RELEASE && release !== LAST_RELEASE) describeMixedCampaign(release)
