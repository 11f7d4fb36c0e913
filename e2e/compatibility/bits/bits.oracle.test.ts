import { BEFORE_PRIVACY, WITH_SITES } from '../release.ts'
import { describeSameBits } from './same-bits.ts'

describeSameBits(BEFORE_PRIVACY)
describeSameBits(WITH_SITES)
