// What the verdict needs from the engine of a campaign: how a node trains alone, and how a model predicts.
import type { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import type { EvaluationSettings } from '#federation/metrics/settings.ts'
import type { SurveyPlan } from '#federation/wire/generated/tributary.ts'
import type { SampleSource, TrainingManifest } from '#training/index.ts'
import type { TestSet } from '../test-set.ts'
import type { PersonalSettings } from './personal-model.ts'
import type { NodeSamples, NodeSettings, Predictor } from './scored-samples.ts'

export interface AloneSettings extends NodeSettings {
  readonly spec: FederatedRoundSpec
  /** Paths of the starting version with its surveyed scales, the campaign's graph descriptor and its result. */
  readonly files: { readonly model: string; readonly manifest: string; readonly parameters: string }
  readonly evaluation: EvaluationSettings
  /** For each class, the factor by which training inflated its scores. Absent if the versions store no weights. */
  readonly measuredWeights?: readonly number[] | undefined
  readonly survey: SurveyPlan | undefined
  readonly test: TestSet | undefined
  readonly personal: PersonalSettings | undefined
  /** For decoded files and the features of a frozen backbone. */
  readonly caches: { readonly dir: string; readonly maximumBytes: number }
}

export interface AloneRound {
  readonly round: number
  readonly learningRate: number
  readonly seed: number
}

export interface Learner extends AsyncDisposable {
  readonly predictor: Predictor
  /** The model that the node starts from. */
  readonly initial: Float32Array
  /** The class weights that the node trains with. */
  readonly classWeights?: readonly number[] | undefined
  /** @throws TrainingDiverged */
  readonly train: (parameters: Float32Array, round: AloneRound) => Promise<Float32Array>
}

export interface AloneEngine {
  /** Replaces the limits of the settings' split. */
  readonly limits?: AloneSettings['split']['limits']
  readonly manifest: TrainingManifest
  /** The version that the campaign started from. Absent if the campaign does not continue it. */
  readonly start?: Float32Array
  /** Returns the most rounds of a node whose last one in the campaign was `last`. If absent, it repeats its own rounds. */
  readonly countRounds?: (last: number) => number
  /** A node stops after this many rounds without a better model. */
  readonly patience?: number | undefined
  /** The class weights of the campaign's result. Absent or empty if all classes weigh the same. */
  readonly classWeights?: Iterable<number> | undefined
  /** The work of a round, in passes of a network over the training samples. */
  readonly epochs: number
  /** Returns the campaign's result for a node that trained on these samples in these rounds. */
  readonly getFederated: (
    samples: SampleSource,
    rounds: readonly AloneRound[],
    signal: AbortSignal,
  ) => Promise<Float32Array>
  readonly openLearner: (samples: NodeSamples, signal: AbortSignal) => Promise<Learner>
  readonly openPredictor: () => Promise<Pick<Learner, 'predictor'> & AsyncDisposable>
}
