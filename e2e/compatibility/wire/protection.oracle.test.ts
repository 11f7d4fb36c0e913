// Tests how older releases treat a campaign with privacy protection. `make test` covers the newest release.
import { BEFORE_PRIVACY, isBefore, LAST_RELEASE, RELEASES } from '../release.ts'
import { describeMissingProtection, describeProtection } from './protection.ts'

describeMissingProtection(BEFORE_PRIVACY)
for (const release of RELEASES)
  if (isBefore(BEFORE_PRIVACY, release) && release !== LAST_RELEASE) describeProtection(release)
