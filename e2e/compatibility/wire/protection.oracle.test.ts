// Gives a protected campaign to the last release without privacy, and to every later one that `make test` does not run.
import { BEFORE_PRIVACY, isBefore, LAST_RELEASE, RELEASES } from '../release.ts'
import { describeMissingProtection, describeProtection } from './protection.ts'

describeMissingProtection(BEFORE_PRIVACY)
for (const release of RELEASES)
  if (isBefore(BEFORE_PRIVACY, release) && release !== LAST_RELEASE) describeProtection(release)
