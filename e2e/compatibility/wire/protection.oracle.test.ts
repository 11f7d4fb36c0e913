// Runs campaigns that have privacy protection with older releases. wire.loopback.test.ts covers the newest release.
import { BEFORE_PRIVACY, isBefore, LAST_RELEASE, RELEASES } from '../release.ts'
import { describeMissingProtection, describeProtection } from './protection.ts'

describeMissingProtection(BEFORE_PRIVACY)
for (const release of RELEASES)
  if (isBefore(BEFORE_PRIVACY, release) && release !== LAST_RELEASE) describeProtection(release)
