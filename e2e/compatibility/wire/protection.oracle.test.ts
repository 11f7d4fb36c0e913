// Gives a protected campaign to the last release without privacy, and to the first one with it.
import { BEFORE_PRIVACY, WITH_PRIVACY } from '../release.ts'
import { describeMissingProtection, describeProtection } from './protection.ts'

describeMissingProtection(BEFORE_PRIVACY)
describeProtection(WITH_PRIVACY)
