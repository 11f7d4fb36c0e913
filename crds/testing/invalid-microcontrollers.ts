// DeviceProfiles with an invalid offer to microcontrollers.
import { type InvalidManifest, minimalProfile } from './manifests.ts'

const model = (name: string, topic: string) => ({ name, mqtt: { address: 'mqtt://127.0.0.1:1883', topic } })
const offer = (name: string, fields: object, field: string, message: string): InvalidManifest => ({
  name,
  manifest: minimalProfile({
    microcontrollers: { coapPort: 5683, models: [model('a', 'models/a')], ...fields },
  }),
  says: [`spec.microcontrollers${field}`, message],
})

export const microcontrollers: InvalidManifest[] = [
  offer('an offer without a port', { coapPort: undefined }, '', 'set coapPort, httpPort or both'),
  offer('an offer at a host name', { address: 'gateway' }, '.address', 'an IPv4 or IPv6 address'),
  offer(
    'an announcement with a wildcard',
    { models: [model('a', 'models/+')] },
    '.models[0].mqtt.topic',
    'without +',
  ),
  offer(
    'two announcements in one topic',
    { models: [model('a', 'm'), model('b', 'm')] },
    '.models',
    'its own topic',
  ),
]
