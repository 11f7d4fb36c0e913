// FedAvg (McMahan et al., AISTATS 2017, Algorithm 1): adds the sample-weighted mean update to the parameters. FedProx
// (Li et al., MLSys 2020) aggregates the same way; its proximal term is part of local training.
import { forAllParameters, meanBySamples, ruleDefaults } from './mean.ts'
import type { MergingRule } from '../strategy.ts'

export function fedAvg(): MergingRule {
  return {
    ...ruleDefaults,
    combine: ({ updates }) => forAllParameters(meanBySamples(updates)),
  }
}
