// Gives the programs of 0.2.0 the features that 0.3.0 added.
import { BEFORE_PRIVACY } from '../release.ts'
import { describeNewerFeatures } from './newer-features.ts'
import { describeTfliteManifest } from './tflite-manifest.ts'

describeNewerFeatures(BEFORE_PRIVACY)
describeTfliteManifest(BEFORE_PRIVACY)
