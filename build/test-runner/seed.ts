// Fixes the property test seed so that results are reproducible. Set SEED, e.g. SEED=7, to generate other cases.
import * as fc from 'fast-check'

fc.configureGlobal({ seed: Number(process.env['SEED'] ?? 1) })
