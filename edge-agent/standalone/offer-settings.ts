// Validates the flags with which `tributary serve` offers its model to microcontrollers.
import { isIP } from 'node:net'
import { resolve } from 'node:path'

import type { OfferSettings } from '../offers/settings.ts'
import type { ModelName } from '../model-server/store/verify.ts'
import { SettingsError } from '../settings-error.ts'

export interface OfferFlags {
  offerAddress?: string
  offerCoapPort?: string
  offerHttpPort?: string
  offerBroker?: string
  offerTopic?: string
  offerSecretFolder?: string
}

const BROKER = /^(mqtts?|wss?):\/\/[^@?#]+$/

/** Returns undefined if no such flag is given. */
export function readOfferSettings(
  flags: OfferFlags & { unsigned?: true },
  model: ModelName,
): OfferSettings | undefined {
  if (!Object.keys(flags).some((name) => name.startsWith('offer'))) return undefined
  if (flags.unsigned)
    throw new SettingsError(
      'the --offer flags do not apply to an unsigned file: devices need a signed manifest',
    )
  const address = flags.offerAddress ?? ''
  if (isIP(address) === 0 || /^[0.:]+$/.test(address))
    throw new SettingsError(
      `--offer-address ${address}: expected the IP address at which devices reach this machine`,
    )
  const coapPort = readPort('--offer-coap-port', flags.offerCoapPort)
  const httpPort = readPort('--offer-http-port', flags.offerHttpPort)
  if (coapPort === undefined && httpPort === undefined)
    throw new SettingsError('an offer needs --offer-coap-port, --offer-http-port or both')
  return { address, coapPort, httpPort, models: [{ ...model, mqtt: readBroker(flags) }] }
}

function readBroker(flags: OfferFlags): OfferSettings['models'][number]['mqtt'] {
  const { offerBroker: address = '', offerTopic: topic = '', offerSecretFolder: folder } = flags
  // The message omits the address, which may contain a password.
  if (!BROKER.test(address) || !URL.canParse(address))
    throw new SettingsError(
      '--offer-broker: expected mqtts://HOST:PORT, mqtt://, wss:// or ws://; credentials go in --offer-secret-folder',
    )
  if (!/^([^+#{}]|\{node\})+$/.test(topic))
    throw new SettingsError(
      `--offer-topic ${topic}: expected a topic without +, # and placeholders other than {node}`,
    )
  return { address, topic, ...(folder !== undefined && { secret: resolve(folder) }) }
}

function readPort(flag: string, text: string | undefined): number | undefined {
  if (text === undefined) return undefined
  if (/^\d+$/.test(text) && Number(text) >= 1 && Number(text) <= 65_535) return Number(text)
  throw new SettingsError(`${flag} ${text}: expected a number from 1 to 65535`)
}
