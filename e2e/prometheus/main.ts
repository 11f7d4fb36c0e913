// Downloads promtool and the Prometheus Operator's CRDs, unless they are already cached.
import { findOperatorCrds } from './operator-crds.ts'
import { ensurePromtool } from './promtool.ts'

await Promise.all([ensurePromtool(), findOperatorCrds()])
