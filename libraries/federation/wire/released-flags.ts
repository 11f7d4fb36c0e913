// Programs of 0.6.0 give no work to a peer that lacks these flags. Nothing else reads them, so delete this file and
// reserve the fields' numbers when OLDEST_SUPPORTED_RELEASE rises. Then delete hidesReleases() and the image releases too.
import type { AggregatorHello, CampaignState, ModelState, ParticipantHello } from './generated/tributary.ts'

export const POD_FLAGS = { runsTasks: true, growsTrees: true } satisfies Partial<ParticipantHello>

export const CONTROLLER_FLAGS = {
  supportsTrainers: true,
  supportsProtection: true,
  supportsTrees: true,
  supportsSamplingRate: true,
} satisfies Partial<AggregatorHello>

export const CAMPAIGN_FLAGS = {
  ...CONTROLLER_FLAGS,
  supportsTasks: true,
  supportsSampleWeights: true,
  supportsEvaluators: true,
  supportsOfflineSeconds: true,
  supportsStoredClassWeights: true,
} satisfies Partial<CampaignState>

export const MODEL_FLAGS = {
  supportsLabelSettings: true,
  supportsImports: true,
  supportsThreads: true,
  supportsNamedInputs: true,
  supportsOutputKinds: true,
  supportsDriftSettings: true,
} satisfies Partial<ModelState>
