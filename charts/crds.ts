// Emits the CRDs as ordinary templates, because Helm never upgrades files in a chart's crds/ directory.
import { customResourceDefinition, KINDS, type Kind } from '#crds/definition.ts'
import { GROUP } from '#crds/common/names.ts'
import { action, onlyIf, renderTemplate } from './helm.ts'

interface Manifest {
  metadata: { name: string }
  [field: string]: unknown
}

function renderCrdTemplate(kind: Kind): string {
  const definition = customResourceDefinition(kind) as unknown as Manifest
  const metadata = {
    ...definition.metadata,
    labels: {
      'app.kubernetes.io/name': 'tributary',
      'app.kubernetes.io/instance': action('.Release.Name | quote'),
      'app.kubernetes.io/managed-by': action('.Release.Service | quote'),
    },
    annotations: onlyIf('.Values.crds.keep', { 'helm.sh/resource-policy': 'keep' }),
  }
  return `{{- if .Values.crds.install }}\n${renderTemplate({ ...definition, metadata })}{{- end }}\n`
}

export const definitionTemplates = (): Record<string, string> =>
  Object.fromEntries(KINDS.map((kind) => [`crds/${GROUP}_${kind.plural}.yaml`, renderCrdTemplate(kind)]))
