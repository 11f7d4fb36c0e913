import { expect, it } from 'vitest'

import { readOfferSettings } from './offer-settings.ts'

const MODEL = { namespace: 'city', name: 'traffic' }
const FLAGS = {
  offerAddress: '192.0.2.7',
  offerCoapPort: '5683',
  offerBroker: 'mqtt://broker',
  offerTopic: 'm',
}

it('offers nothing without an --offer flag', () => {
  expect(readOfferSettings({}, MODEL)).toBeUndefined()
})

it.each<[object, string]>([
  [{ offerAddress: '0.0.0.0' }, '--offer-address 0.0.0.0: expected'],
  [{ offerCoapPort: undefined }, 'needs --offer-coap-port, --offer-http-port or both'],
  [{ offerHttpPort: '70000' }, '--offer-http-port 70000: expected'],
  [{ offerBroker: 'mqtt://user:password@broker' }, '--offer-broker: expected'],
  [{ offerTopic: 'models/#' }, '--offer-topic models/#: expected'],
  [{ unsigned: true }, 'devices need a signed manifest'],
])('rejects %j', (changes, message) => {
  expect(() => readOfferSettings({ ...FLAGS, ...changes }, MODEL)).toThrow(message)
})
