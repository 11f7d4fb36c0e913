// Builds the Helm chart as a map from path to content. The output is deterministic.
import { readFileSync } from 'node:fs'
import { App } from 'cdk8s'
import { stringify } from 'yaml'
import { AgentChart } from './agent.ts'
import { ApiChart, IS_API_ENABLED } from './api.ts'
import { definitionTemplates } from './crds.ts'
import { exampleDataTemplate } from './example-data.ts'
import { helmTestTemplate } from './helm-test.ts'
import { HubChart } from './hub.ts'
import { laterDefaultsTemplate } from './later-defaults.ts'
import { dashboardFiles, monitoringTemplate } from './monitoring/templates.ts'
import { NetworkPolicyChart } from './network-policies.ts'
import { OperatorChart } from './operator.ts'
import { priorityClassTemplate } from './priority-class.ts'
import { RbacChart } from './rbac.ts'
import { readmeFile } from './readme.ts'
import { sharedNodesTemplate } from './shared-nodes/template.ts'
import { imagePatternTemplate } from './trainer-values.ts'
import { ARE_TWINS_ENABLED, TwinsChart } from './twins.ts'
import { valuesFile, valuesSchemaFile } from './values-files.ts'

const GENERATED = '# Generated from charts/ by `make generate`. Do not edit.\n'
const GENERATED_TEMPLATE = '{{- /* Generated from charts/ by `make generate`. Do not edit. */}}\n'
const APPLY_DEFAULTS = '{{- include "tributary.applyDefaults" . -}}\n'

const read = (path: string): string => readFileSync(new URL(path, import.meta.url), 'utf8')

function chartFile(): string {
  const { version } = JSON.parse(read('../package.json')) as { version: string }
  const chart = {
    apiVersion: 'v2',
    name: 'tributary',
    description: 'Federated learning as a Kubernetes resource',
    type: 'application',
    version,
    appVersion: version,
    // Required for CEL rules in CRDs and for the StatefulSet's PVC retention policy.
    kubeVersion: '>=1.30.0-0',
    keywords: ['federated-learning', 'edge', 'onnx', 'operator'],
  }
  return GENERATED + stringify(chart)
}

function workloadTemplates(): Record<string, string> {
  const app = new App()
  return {
    'rbac.yaml': new RbacChart(app, 'rbac').templates(),
    'operator.yaml': new OperatorChart(app, 'operator').templates(),
    'api.yaml': `{{- if ${IS_API_ENABLED} }}\n${new ApiChart(app, 'api').templates()}{{- end }}\n`,
    'hub.yaml': new HubChart(app, 'hub').templates(),
    'twins.yaml': `{{- if ${ARE_TWINS_ENABLED} }}\n${new TwinsChart(app, 'twins').templates()}{{- end }}\n`,
    'network-policies.yaml': `{{- if .Values.networkPolicy.enabled }}\n${new NetworkPolicyChart(app, 'policies').templates()}{{- end }}\n`,
    'shared-nodes.yaml': sharedNodesTemplate(),
    'example-data.yaml': `{{- if .Values.exampleData.enabled }}\n${exampleDataTemplate()}{{- end }}\n`,
    'tests/helm-test.yaml': helmTestTemplate(),
    'monitoring.yaml': monitoringTemplate(),
    'priority-class.yaml': `{{- if .Values.priorityClass.create }}\n${priorityClassTemplate()}{{- end }}\n`,
    'agent.yaml': `{{- if .Values.agent.enabled }}\n${new AgentChart(app, 'agent').templates()}{{- end }}\n`,
  }
}

export function chartFiles(): Record<string, string> {
  const templates = Object.entries({ ...workloadTemplates(), ...definitionTemplates() })
  return {
    'Chart.yaml': chartFile(),
    'README.md': readmeFile(),
    'values.yaml': valuesFile(),
    'values-1gb.yaml': GENERATED + read('text/values-1gb.yaml'),
    'values-one-node.yaml': GENERATED + read('text/values-one-node.yaml'),
    'values.schema.json': valuesSchemaFile(),
    ...dashboardFiles(),
    'templates/_monitoring.tpl': read('text/_monitoring.tpl'),
    'templates/_helpers.tpl': read('text/_helpers.tpl'),
    'templates/_hub-address.tpl': read('text/_hub-address.tpl'),
    'templates/_nodes.tpl': read('text/_nodes.tpl'),
    'templates/_defaults.tpl': GENERATED_TEMPLATE + laterDefaultsTemplate(),
    'templates/_trainers.tpl': GENERATED_TEMPLATE + imagePatternTemplate(),
    'templates/NOTES.txt': APPLY_DEFAULTS + read('text/NOTES.txt'),
    ...Object.fromEntries(
      templates.map(([path, content]) => [
        `templates/${path}`,
        GENERATED_TEMPLATE + APPLY_DEFAULTS + content,
      ]),
    ),
  }
}
