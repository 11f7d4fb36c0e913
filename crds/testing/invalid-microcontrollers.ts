// Manifests with invalid settings for microcontrollers.
import { type InvalidManifest, minimalModel, minimalProfile } from './manifests.ts'

const model = (name: string, topic: string) => ({ name, mqtt: { address: 'mqtt://127.0.0.1:1883', topic } })
const offer = (name: string, fields: object, field: string, message: string): InvalidManifest => ({
  name,
  manifest: minimalProfile({
    microcontrollers: { coapPort: 5683, models: [model('a', 'models/a')], ...fields },
  }),
  says: [`spec.microcontrollers${field}`, message],
})

export const microcontrollers: InvalidManifest[] = [
  {
    name: 'a negative cost of quantization',
    manifest: minimalModel({ quantization: { worseByAtMost: -1 } }),
    says: ['spec.quantization.worseByAtMost', 'greater than or equal to 0'],
  },
  {
    name: 'an unknown metric of quantization',
    manifest: minimalModel({ quantization: { metric: 'f1' } }),
    says: ['spec.quantization.metric', 'macroF1'],
  },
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
