// Property tests draw the same cases in every run, so that a commit passes or fails by itself. SEED=7 draws others.
import fc from 'fast-check'

fc.configureGlobal({ seed: Number(process.env['SEED'] ?? 1) })
