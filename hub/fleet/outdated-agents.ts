// Recognizes agents of 0.2.0 and older by how they fail on a safetensors version: they pass it to ONNX Runtime.
import { type HasFormat, isWeightsOnly } from '#federation/artifact/model-format.ts'
import type { ServedModel } from '#federation/wire/generated/tributary.ts'

/** Newer agents never load such a version, so they never report these reasons for it. */
const LOAD_FAILURES = ['ModelUnusable', 'ModelSetAside']

type Failure = Pick<ServedModel, 'failureReason' | 'failureMessage' | 'failedVersion'>

/** Blames the agent, so that the status names the remedy and a rollout does not reject the version. */
export function explainIfOutdated<Report extends Failure>(
  report: Report,
  versions: readonly (HasFormat & { readonly version: number })[],
): Report {
  if (!LOAD_FAILURES.includes(report.failureReason)) return report
  if (!isWeightsOnly(versions.findLast(({ version }) => version === report.failedVersion))) return report
  const failureMessage = `version ${report.failedVersion} is a safetensors file, which agents of 0.2.0 and older cannot install: upgrade the agent on this node`
  return { ...report, failureReason: 'AgentOutdated', failureMessage }
}
