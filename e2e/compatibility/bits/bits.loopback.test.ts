import { LAST_RELEASE } from '../release.ts'
import { describeSameBits } from './same-bits.ts'

describeSameBits(LAST_RELEASE)
