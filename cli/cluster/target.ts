// Parses the argument of `why`, with the names of kinds that kubectl accepts.
import { GROUP } from '#crds/common/names.ts'
import { KINDS } from '#crds/kinds.ts'

export interface Target {
  /** Undefined for any kind. */
  kind: string | undefined
  name: string
}

/** The words that the docs use for the kinds. */
const ALIASES: Readonly<Record<string, string>> = {
  FederatedRound: 'campaign',
  EdgeModel: 'model',
  DeviceProfile: 'profile',
  CampaignRecord: 'record',
}

export function parseTarget(text: string): Target {
  const [, prefix, name] = /^(?:([^/]+)\/)?([a-z0-9][\w.-]{0,252})$/i.exec(text) ?? []
  if (name === undefined) throw new Error(`${JSON.stringify(text)} is not a name; expected NAME or KIND/NAME`)
  if (prefix === undefined) return { kind: undefined, name }
  const kind = findKind(prefix)
  if (kind !== undefined) return { kind, name }
  const known = KINDS.flatMap(({ shortNames }) => shortNames).join(', ')
  throw new Error(
    `unknown kind ${JSON.stringify(prefix)}; expected one of ${known}. For a namespace, use --namespace`,
  )
}

export function findKind(text: string): string | undefined {
  const typed = text.toLowerCase().replace(`.${GROUP}`, '')
  return KINDS.find(({ kind, plural, shortNames }) =>
    [kind.toLowerCase(), plural, ALIASES[kind], ...shortNames].includes(typed),
  )?.kind
}
