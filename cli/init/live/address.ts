// Parses the address of a broker or server, and gathers its credentials. No message quotes the address, because a
// password may be anywhere in one that does not parse.
import { join } from 'node:path'
import { readOptional, SECRET_KEYS } from '#edge-agent/collector/sources/secret.ts'
import { matchesFilter, parseTopicTemplate } from '#edge-agent/collector/topic.ts'
import { tryCall } from '#util/attempt.ts'
import type { InitFlags } from '../flags.ts'

export interface Endpoint {
  /** Without credentials and topic. */
  readonly address: string
  /** Undefined for OPC UA. */
  readonly topic: string | undefined
  /** The files of the Secret, by key. */
  readonly secret: ReadonlyMap<string, string>
}

/** A URL parser would take the wildcard # for a fragment. */
const ADDRESS =
  /^(mqtts?|opc\.tcp):\/\/(?:([^/:]*)(?::([^/]*))?@)?((?:[\w.-]+|\[[\da-f:.]+\])(?::\d{1,5})?)(?:\/([^@]*))?$/
const FORMS =
  'mqtt://[USER:PASSWORD@]HOST[:PORT]/TOPIC, the same with mqtts://, or opc.tcp://[USER:PASSWORD@]HOST[:PORT][/PATH]'
const FILE_FLAGS = ['test', 'splitBy', 'nodes', 'sheet', 'epsilon'] as const

export async function parseEndpoint(flags: InitFlags): Promise<Endpoint> {
  const [text = '', ...others] = flags.data
  if (others.length > 0)
    throw new Error('--data: init listens to one address; for several nodes, put {node} into the topic')
  const [, scheme, user, password, host, rest = ''] = ADDRESS.exec(text) ?? []
  const decoded = tryCall(() => [user, password, rest].map((part) => part && decodeURIComponent(part)))
  if (scheme === undefined || !decoded)
    throw new Error(
      `--data: expected ${FORMS}. In a password or topic, write / as %2F, @ as %40 and % as %25, or use --secret`,
    )
  const [username, plain, topic = ''] = decoded
  const isMqtt = scheme !== 'opc.tcp'
  checkFlags(flags, isMqtt)
  const inline = Object.entries({ username, password: plain }).flatMap(([key, value]) =>
    value ? [[key, value] as const] : [],
  )
  const secret = new Map([...(await readSecretDir(flags.secret)), ...inline])
  if (!isMqtt) return { address: `${scheme}://${host}${rest && `/${rest}`}`, topic: undefined, secret }
  if (flags.rebirth && !matchesBirths(checkTopic(topic)))
    throw new Error(
      '--rebirth applies only to a topic that matches the births of Sparkplug B, such as spBv1.0/GROUP/#; remove it, or change the topic',
    )
  return { address: `${scheme}://${host}`, topic: checkTopic(topic), secret }
}

/** Turns placeholders into `+`, and removes `$share/GROUP/` so that init takes no messages from that group. */
export const toFilter = (topic: string): string => parseTopicTemplate(withoutShare(topic), '+').filter
export const withoutShare = (topic: string): string => topic.replace(/^\$share\/[^/]+\//, '')

/** Whether a subscription to the topic would receive Sparkplug birth messages (NBIRTH or DBIRTH). */
export function matchesBirths(topic: string): boolean {
  const filter = toFilter(topic)
  const [, group = '', , node = '', device = ''] = filter.split('/')
  return [`NBIRTH/${node}`, `DBIRTH/${node}/${device}`].some((rest) =>
    matchesFilter(filter, `spBv1.0/${group}/${rest}`),
  )
}

function checkFlags(flags: InitFlags, isMqtt: boolean): void {
  const stray = [
    ...FILE_FLAGS,
    ...(isMqtt ? (['browse', 'security'] as const) : (['group', 'rebirth'] as const)),
  ].find((flag) => flags[flag] !== undefined)
  if (stray)
    throw new Error(
      `--${stray === 'splitBy' ? 'split-by' : stray} does not apply to ${isMqtt ? 'a broker' : 'an OPC UA server'}; remove it`,
    )
}

function checkTopic(topic: string): string {
  const levels = topic.split('/')
  const isValid = levels.every(
    (level, at) => level === '+' || (level === '#' && at === levels.length - 1) || !/[+#\0]/.test(level),
  )
  if (topic !== '' && isValid) return topic
  throw new Error(
    "--data: expected a topic after the host, as in 'mqtt://broker/plant/+/telemetry' or 'mqtt://broker/#'. + must be a whole level, and # the last one",
  )
}

async function readSecretDir(dir: string | undefined): Promise<(readonly [string, string])[]> {
  if (dir === undefined) return []
  const texts = await Promise.all(SECRET_KEYS.map((key) => readOptional(join(dir, key))))
  const found = SECRET_KEYS.flatMap((key, at) => (texts[at] === undefined ? [] : [[key, texts[at]] as const]))
  if (found.length === 0)
    throw new Error(
      `--secret ${dir}: expected a directory with a readable file named ${SECRET_KEYS.join(', or ')}`,
    )
  return found
}
