import { BEFORE_PRIVACY } from '../release.ts'
import { describeSameBits } from './same-bits.ts'

describeSameBits(BEFORE_PRIVACY)
