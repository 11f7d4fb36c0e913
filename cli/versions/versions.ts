// Prints the lineage of an EdgeModel, newest first.
import { VersionPage, type VersionSummary } from '#federation/wire/subresources.ts'
import { ModelApi, type ModelApiFlags } from '../cluster/model-api.ts'
import { formatVersions } from './format.ts'

export interface VersionsFlags extends ModelApiFlags {
  output?: 'wide' | 'json'
}

export async function showVersions(name: string, flags: VersionsFlags): Promise<void> {
  using api = new ModelApi(name, flags, (message) => process.stderr.write(`${message}\n`))
  const items: VersionSummary[] = []
  let page: VersionPage | undefined
  do {
    const query = { uid: page?.uid, before: page?.before }
    page = await api.json('versions', VersionPage, () => ({ query }))
    items.push(...page.items)
  } while (page.before !== undefined)
  if (flags.output === 'json') {
    const list = { namespace: api.namespace, name, uid: page.uid, items }
    process.stdout.write(`${JSON.stringify(list, undefined, 2)}\n`)
  } else if (items.length > 0) process.stdout.write(`${formatVersions(items, flags.output === 'wide')}\n`)
  else process.stderr.write(`EdgeModel ${name} has no version yet\n`)
}
