// Checks the committed chart: it is up to date, every value is used and documented, and RBAC grants are minimal.
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { describe, expect, it } from 'vitest'
import { parse } from 'yaml'
import { walk, type SchemaNode } from '#crds/testing/walk.ts'
import { chartFiles } from './chart.ts'
import { valuesSchema } from './values-files.ts'
import { Values } from './values.ts'

const CHART_DIR = fileURLToPath(new URL('./tributary', import.meta.url))

const files = chartFiles()
const templates = Object.entries(files).filter(([path]) => path.startsWith('templates/'))

const committed = (): Record<string, string> =>
  Object.fromEntries(
    globSync('**/*', { cwd: CHART_DIR, withFileTypes: true })
      .filter((entry) => entry.isFile())
      .map((entry) => join(entry.parentPath, entry.name))
      .map((path) => [path.slice(CHART_DIR.length + 1), readFileSync(path, 'utf8')]),
  )

/** Paths of the values that templates read, such as `hub.service.type`. */
const pathsInUse = (): string[] => {
  const paths = templates.flatMap(([, content]) => [...content.matchAll(/\.Values\.([A-Za-z0-9.]+)/g)])
  const images = ['repository', 'tag', 'digest'].filter((field) =>
    files['templates/_helpers.tpl']?.includes(`$image.${field}`),
  )
  const direct = [...new Set(paths.map(([, path = '']) => path))]
  // The image reference helper receives the whole image object.
  return direct.flatMap((path) =>
    /^image\.[A-Za-z]+$/.test(path) ? images.map((field) => `${path}.${field}`) : [path],
  )
}

const isLeaf = (node: SchemaNode): boolean => node['properties'] === undefined
const fields = [...walk(valuesSchema())].filter(({ isField }) => isField)

/** Excludes `global`, which is reserved by Helm and documented as unused. */
const leaves = fields
  .filter(({ node, path }) => isLeaf(node) && !/\[\]|\{\}\./.test(path) && path !== '.global')
  .map(({ path }) => path.slice(1))

describe('the committed chart', () => {
  it('matches the generated files', () => {
    expect(committed()).toEqual(files)
  })

  it('is generated deterministically', () => {
    expect(chartFiles()).toEqual(files)
  })

  it('has only the expected template actions in the CRDs', () => {
    const definitions = templates.filter(([path]) => path.startsWith('templates/crds/'))
    expect(definitions).toHaveLength(6)
    const actions = definitions.flatMap(([, content]) => content.match(/\{\{.*?\}\}/g) ?? [])
    expect([...new Set(actions)].sort()).toEqual([
      '{{ .Release.Name | quote }}',
      '{{ .Release.Service | quote }}',
      '{{ .Values.training.defaultMemoryLimit }}',
      '{{- /* Generated from charts/ by `make generate`. Do not edit. */}}',
      '{{- end }}',
      '{{- if .Values.crds.install }}',
      '{{- if .Values.crds.keep }}',
      '{{- include "tributary.applyDefaults" . -}}',
      '{{- include "tributary.checkTrainingLimit" . -}}',
    ])
  })
})

describe('chart values schema', () => {
  it('has only values that a template uses', () => {
    const inUse = pathsInUse()
    const unread = leaves.filter((leaf) => !inUse.some((path) => `${leaf}.`.startsWith(`${path}.`)))
    expect(unread).toEqual([])
  })

  it('declares every value that a template reads', () => {
    const declared = fields.map(({ path }) => path.slice(1))
    expect(pathsInUse().filter((path) => !declared.includes(path))).toEqual([])
  })

  it('has a description for every value', () => {
    expect(fields.filter(({ node }) => !node['description']).map(({ path }) => path)).toEqual([])
  })

  it('rejects unknown keys, except where the API server validates them', () => {
    const validatedByServer = /^\.global$|\.(resources|tolerations)/
    const open = [...walk(valuesSchema())].filter(
      ({ node, path }) =>
        node['properties'] !== undefined &&
        node['additionalProperties'] !== false &&
        !validatedByServer.test(path),
    )
    expect(open.map(({ path }) => path)).toEqual([])
  })

  it('has the same defaults in values.yaml and in the zod schema', () => {
    expect(parse(files['values.yaml'] ?? '')).toEqual(Values.parse({}))
  })
})

describe('chart RBAC', () => {
  interface Rule {
    apiGroups?: string[]
    resources?: string[]
    nonResourceURLs?: string[]
    verbs: string[]
    resourceNames?: string[]
  }
  interface Role {
    kind: string
    metadata: { name: string }
    rules: Rule[]
  }

  const roles = [files['templates/rbac.yaml'], files['templates/api.yaml'], files['templates/twins.yaml']]
    .join('---\n')
    .replaceAll(/^ *\{\{-.*\}\}\n/gm, '')
    .replaceAll(/\{\{.*?\}\}/g, 'x')
    .split('---\n')
    .map((document) => parse(document) as Role)
    .filter(({ kind }) => kind.endsWith('Role'))

  const granted = roles.flatMap(({ kind, metadata, rules }) =>
    rules.flatMap(({ resources, nonResourceURLs, verbs, resourceNames }) =>
      [...(resources ?? []), ...(nonResourceURLs ?? [])].map((resource) =>
        [kind, metadata.name, resource, ...(resourceNames ?? []), ...verbs].join(' '),
      ),
    ),
  )

  it('uses no wildcards', () => {
    const everything = roles.flatMap(({ rules }) =>
      rules.flatMap((rule) => Object.values(rule).flat() as string[]),
    )
    expect(everything).not.toContain('*')
  })

  it('allows a Secret to be read or modified only if a rule names that Secret', () => {
    expect(granted.filter((grant) => grant.includes('secrets'))).toEqual([
      'ClusterRole tributary-operator secrets tributary-agent-access create patch delete',
      'ClusterRole tributary-hub secrets tributary-source-https tributary-source-registry tributary-source-s3 tributary-source-huggingface get',
      'Role tributary-operator secrets create',
      'Role tributary-operator secrets tributary-hub-tls tributary-signing-key tributary-certificate-key tributary-api-tls tributary-twins-tls get patch',
      // The Secret that hub.tlsSecret names.
      'Role tributary-operator secrets x get',
    ])
  })

  it('lets the hub read the public keys of service account tokens', () => {
    expect(granted.filter((grant) => grant.includes(' /'))).toEqual([
      'ClusterRole tributary-hub /.well-known/openid-configuration get',
      'ClusterRole tributary-hub /openid/v1/jwks get',
    ])
  })

  it("limits the operator's writes on custom resources to finalizers, status, records, accounts and retraining campaigns", () => {
    const kinds = /federatedrounds|edgemodels|deviceprofiles|campaignrecords|privacybudgets/
    const ofOperator = granted.filter((grant) => grant.includes('tributary-operator'))
    expect(ofOperator.filter((grant) => kinds.test(grant)).sort()).toEqual([
      'ClusterRole tributary-operator campaignrecords get list watch create update delete',
      'ClusterRole tributary-operator deviceprofiles get list watch',
      'ClusterRole tributary-operator deviceprofiles/status patch',
      'ClusterRole tributary-operator edgemodels get list watch patch',
      'ClusterRole tributary-operator edgemodels/status patch',
      'ClusterRole tributary-operator federatedrounds create delete',
      'ClusterRole tributary-operator federatedrounds get list watch patch',
      'ClusterRole tributary-operator federatedrounds/status patch',
      'ClusterRole tributary-operator privacybudgets list watch patch',
      'ClusterRole tributary-operator privacybudgets/status patch',
    ])
  })

  it('lets the operator manage only its own APIService', () => {
    expect(granted.filter((grant) => grant.includes('apiservices'))).toEqual([
      'ClusterRole tributary-api apiservices v1alpha1.subresources.tributary.dev get create patch delete',
    ])
  })

  it('lets only the reader role read twins, and all service accounts only their CA', () => {
    expect(granted.filter((grant) => /\/twins|Role tributary-twins/.test(grant))).toEqual([
      'ClusterRole tributary-twins-reader deviceprofiles/twins get',
      'Role tributary-twins-ca configmaps tributary-twins-ca get',
    ])
  })

  it('grants agents no permissions', () => {
    expect(granted.filter((grant) => grant.includes('Role tributary-agent'))).toEqual([])
  })
})
