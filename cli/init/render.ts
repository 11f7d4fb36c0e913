// Renders a proposal as manifests, with each guess's reason as a comment.
import { isDeepStrictEqual } from 'node:util'
import { Document, isCollection, isMap, isNode, isScalar, type Node, stringify, visit } from 'yaml'
import { API_VERSION, SITE_LABEL } from '#crds/common/names.ts'
import { PORTABLE_YAML } from '#crds/portable-yaml.ts'
import { sanitize } from '#insights/sanitize.ts'
import type { Commented } from './commented.ts'
import type { Parts } from './decisions.ts'
import { omitDefaults } from './omit-defaults.ts'
import { type Draft, extend, type Proposal, toDraft } from './proposal.ts'
import { describeLeftOut } from './roles.ts'

export const MODEL_FILE = 'model.onnx'

export const EDGE_NODES = { matchExpressions: [{ key: 'node-role.kubernetes.io/edge', operator: 'Exists' }] }
/** Other strings are quoted, because YAML parsers disagree on what looks like a number or a date. */
const PLAIN = /^[A-Za-z/][\w./-]*$/
/** The entries of these lists take one line each. */
const ONE_LINE_ITEMS = new Set<unknown>(['columns', 'matchExpressions', 'metrics', 'properties', 'values'])

/** Returns the text of each manifest by its file name. `name` must be a valid Kubernetes name. */
export function renderManifests(name: string, proposal: Proposal): Map<string, string> {
  const draft = toDraft(extend(proposal, omitDefaults))
  return new Map([
    [
      'device-profile.yaml',
      render('DeviceProfile', name, describeProfile(name, draft)) + renderExample(draft),
    ],
    ['edge-model.yaml', render('EdgeModel', name, describeModel(name, draft))],
    ['federated-round.yaml', render('FederatedRound', name, describeCampaign(name, draft))],
  ])
}

export function renderKustomization(name: string, resources: readonly string[], model = MODEL_FILE): string {
  const configMap = { name: `${name}-model`, files: [model], options: { disableNameSuffixHash: true } }
  const comment =
    '# `kubectl apply -k` on this directory applies the listed manifests, and puts the model into a ConfigMap.'
  return `${comment}\n${stringify({ resources, configMapGenerator: [configMap] })}`
}

function selectNodes({ siteDataset, rows }: Proposal): object {
  if (siteDataset === undefined) return { nodeSelector: EDGE_NODES }
  const matchExpressions = [{ key: SITE_LABEL, operator: 'In', values: [...rows.keys()] }]
  return { includeSites: true, nodeSelector: { matchExpressions } }
}

/** Returns the comments of `part`, keyed by their path in its manifest: `dataset.time` becomes `datasets.0.time`. */
function listComments({ comments }: Draft, part: keyof Parts, place = ''): Record<string, string> {
  const own = [...comments].filter(([path]) => path.startsWith(`${part}.`))
  return Object.fromEntries(own.map(([path, text]) => [place + path.slice(part.length + 1), text]))
}

function describeProfile(name: string, draft: Draft): Commented<object> {
  const { dataset, siteDataset, events, sensor } = draft
  const hostPath = 'On a cluster, each node has its data here. A local run reads data/NODE/ instead.'
  return {
    fields: {
      ...selectNodes(draft),
      ...(sensor && { sensors: [sensor] }),
      datasets: [{ name: siteDataset ?? name, ...dataset }, ...(events ? [events] : [])],
    },
    comments: {
      ...(!sensor && { 'datasets.0.hostPath': hostPath }),
      ...(events && { 'datasets.1.hostPath': hostPath }),
      ...listComments(draft, 'sensor', 'sensors.0.'),
      ...listComments(draft, 'dataset', 'datasets.0.'),
      ...listComments(draft, 'events', 'datasets.1.'),
    },
  }
}

/** The explanation has two #, so it stays a comment when an editor removes one from each line. */
function renderExample({ example, comments }: Draft): string {
  if (!example) return ''
  const lines = render('', '', { fields: example, comments: {} }, 'flow').split('\n')
  const fields = lines.slice(lines.indexOf('spec:') + 1, -1).map((line) => `  # ${line.slice(2)}\n`)
  return [
    ...(comments.get('example') ?? '').split('\n').map((line) => `  ## ${sanitize(line)}\n`),
    ...fields,
  ].join('')
}

function describeModel(name: string, draft: Draft): Commented<object> {
  const source = { storageUri: `configmap://${name}-model/${MODEL_FILE}` }
  const command = `On a cluster, kubectl apply -k puts ${MODEL_FILE} into this ConfigMap.`
  const { inputs: reason, ...comments } = listComments(draft, 'model')
  const leftOut = describeLeftOut(draft.decisions).map((text) => `Left out ${text}.`)
  const inputs = [reason ?? [], leftOut].flat().join('\n')
  return {
    fields: { source, ...draft.model, serving: selectNodes(draft) },
    comments: { source: command, ...(inputs && { inputs }), ...comments },
  }
}

function describeCampaign(name: string, draft: Draft): Commented<object> {
  const { campaign, rows, siteDataset } = draft
  const { rounds, ...parts } = campaign
  const fields = Object.entries(parts).filter(([, part]) => !isDeepStrictEqual(part, {}))
  const references = {
    modelRef: { name },
    dataset: siteDataset ?? name,
    rounds,
    participants: { profiles: [name] },
  }
  const ofSites = siteDataset !== undefined && {
    fields: { completion: { ...campaign.completion, minUpdates: rows.size } },
    comments: {
      completion:
        'The campaign waits until every owner has approved it. Lower this to start without some sites.',
    },
  }
  return {
    fields: { ...references, ...Object.fromEntries(fields), ...(ofSites && ofSites.fields) },
    comments: { ...listComments(draft, 'campaign'), ...(ofSites && ofSites.comments) },
  }
}

/** Follows YAML 1.1, as kubectl does, so that strings such as `on` and `No` are quoted. */
export function render(
  kind: string,
  name: string,
  { fields, comments }: Commented<object>,
  maps?: 'flow',
): string {
  const manifest = { apiVersion: API_VERSION, kind, metadata: { name }, spec: fields }
  const document = new Document(manifest, {
    ...PORTABLE_YAML,
    compat: 'yaml-1.1',
    aliasDuplicateObjects: false,
  })
  visit(document, {
    Pair(_key, { key, value }) {
      if (!isCollection(value)) return
      if (maps && isMap(value) && isScalar(key) && key.value !== 'spec') value.flow = true
      if (isScalar(key) && ONE_LINE_ITEMS.has(key.value))
        for (const item of value.items) if (isMap(item)) item.flow = true
    },
    Scalar(_key, node) {
      if (typeof node.value === 'string' && !PLAIN.test(node.value)) node.type = 'QUOTE_DOUBLE'
    },
    Seq(_key, node) {
      node.flow = node.items.every(isScalar)
    },
  })
  for (const [path, text] of Object.entries(comments)) {
    const node = findCommentTarget(document, ['spec', ...path.split('.')])
    // Comments quote column names, which may contain other line breaks than \n.
    node.commentBefore = text.replaceAll(/^|(?<=\n)/g, ' ').replaceAll(/[^\n]+/g, sanitize)
  }
  // JSON leaves some characters unescaped that kubectl rejects or reads as line breaks.
  const lines = document
    .toString({ lineWidth: 0, doubleQuotedAsJSON: true, flowCollectionPadding: false })
    .split('\n')
  return lines.map(sanitize).join('\n')
}

/** Returns the key of a field, or the entry of a list. */
function findCommentTarget(document: Document, path: readonly string[]): Node {
  const parent = document.getIn(path.slice(0, -1))
  const target = isMap(parent)
    ? parent.items.find(({ key }) => isScalar(key) && key.value === path.at(-1))?.key
    : document.getIn(path, true)
  if (!isNode(target)) throw new Error(`there is a comment for ${path.join('.')}, which is not set`)
  return target
}
