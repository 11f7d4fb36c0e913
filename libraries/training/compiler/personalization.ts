/*
 * Personalization: some parameters, or a whole second model, stay on the node that trains them and are never uploaded.
 * Local parameters are marked in the graph descriptor, which both the hub and the nodes read.
 */
import { compileTraining, type CompiledModel } from './compile.ts'
import type { Personalization, TrainingConfigurationInput } from '../configuration.ts'
import { ModelError } from '../errors.ts'
import { summarizeNames, type FrameworkNames } from '../onnx/framework-names.ts'
import { quote } from '../graph/graph.ts'
import type { TrainingManifest } from '../manifest.ts'
import type { Model } from '../onnx/read.ts'
import { getFrameworkNames } from './frontend/parameters.ts'
import { selectSource } from './labels/resolve.ts'

export interface PersonalizedModel {
  /** The model that nodes train together. With LocalParameters, its graph descriptor marks the local parameters. */
  readonly shared: CompiledModel
  /** With Ditto: each node's personal model. It has the same parameter layout as `shared`. */
  readonly personal?: CompiledModel
}

/** @throws ModelError if a pattern matches no parameter, or if no trainable parameter stays shared */
export async function compilePersonalized(
  model: Model,
  configuration: TrainingConfigurationInput,
  personalization?: Personalization,
): Promise<PersonalizedModel> {
  const shared = await compileTraining(model, configuration)
  switch (personalization?.type) {
    case undefined:
      return { shared }
    case 'LocalParameters': {
      const names = getFrameworkNames(selectSource(model, configuration.loss))
      const manifest = withLocalParameters(shared.manifest, personalization.names, names)
      return { shared: { ...shared, manifest } }
    }
    case 'Ditto': {
      const objective = { type: 'Proximal' as const, mu: personalization.lambda }
      return { shared, personal: await compileTraining(model, { ...configuration, objective }) }
    }
  }
}

function withLocalParameters(
  manifest: TrainingManifest,
  patterns: readonly string[],
  names: FrameworkNames,
): TrainingManifest {
  const unmatched = patterns.find(
    (pattern) => !manifest.parameters.some((parameter) => names.matches(pattern, parameter)),
  )
  if (unmatched !== undefined) {
    const known = summarizeNames(manifest.parameters.flatMap((parameter) => names.getNames(parameter)))
    throw new ModelError(
      `localParameters: ${quote(unmatched)} matches no parameter; training changes ${known}`,
    )
  }
  const parameters = manifest.parameters.map((parameter) => {
    const isLocal = patterns.some((pattern) => names.matches(pattern, parameter))
    return isLocal ? { ...parameter, local: true as const } : parameter
  })
  if (!parameters.some(({ trainable, local }) => trainable && !local)) {
    throw new ModelError(
      'localParameters: every trainable parameter would stay on the node; none is left to merge',
    )
  }
  return { ...manifest, parameters }
}
