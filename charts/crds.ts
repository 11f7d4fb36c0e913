// Emits the CRDs as ordinary templates, because Helm never upgrades files in a chart's crds/ directory.
import { JsonPatch } from 'cdk8s'
import { customResourceDefinition } from '#crds/definition.ts'
import { KINDS, type Kind } from '#crds/kinds.ts'
import { GROUP } from '#crds/common/names.ts'
import { action, onlyIf, renderTemplate } from './helm.ts'

interface Manifest {
  metadata: { name: string }
  [field: string]: unknown
}

const TRAINING_LIMIT =
  '/spec/versions/0/schema/openAPIV3Schema/properties/spec/properties/template/properties/resources/default/limits/memory'

/** The API server writes the default into each campaign, so the operator's estimates and the user see the real limit. */
function withChartDefaults(kind: Kind): Manifest {
  const definition = customResourceDefinition(kind) as unknown as Manifest
  if (kind.plural !== 'federatedrounds') return definition
  const limit = JsonPatch.replace(TRAINING_LIMIT, action('.Values.training.defaultMemoryLimit'))
  return JsonPatch.apply(definition, limit) as Manifest
}

function renderCrdTemplate(kind: Kind): string {
  const definition = withChartDefaults(kind)
  const metadata = {
    ...definition.metadata,
    labels: {
      'app.kubernetes.io/name': 'tributary',
      'app.kubernetes.io/instance': action('.Release.Name | quote'),
      'app.kubernetes.io/managed-by': action('.Release.Service | quote'),
    },
    annotations: onlyIf('.Values.crds.keep', { 'helm.sh/resource-policy': 'keep' }),
  }
  const check = kind.plural === 'federatedrounds' ? '{{- include "tributary.checkTrainingLimit" . -}}\n' : ''
  return `${check}{{- if .Values.crds.install }}\n${renderTemplate({ ...definition, metadata })}{{- end }}\n`
}

export const definitionTemplates = (): Record<string, string> =>
  Object.fromEntries(KINDS.map((kind) => [`crds/${GROUP}_${kind.plural}.yaml`, renderCrdTemplate(kind)]))
