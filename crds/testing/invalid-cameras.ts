// Manifests with invalid cameras.
import { minimalProfile, type InvalidManifest } from './manifests.ts'

const camera = { address: 'http://10.0.0.7/snapshot.jpg' }
const at = (address: string) => ({ camera: { address } })
const frigate = (topic: string) => ({ mqtt: { address: 'mqtt://10.0.0.5', topic }, format: 'JPEG' })
const json = { ...frigate('gate'), format: 'JSON' }
const properties = [{ name: 'rms' }]

const cases: [name: string, fields: object, field: string, text: string][] = [
  ['an RTSP address', at('rtsp://10.0.0.7/stream'), 'camera.address', 'use the address of go2rtc'],
  ['an unknown placeholder in its address', at('http://10.0.0.7/{device}'), 'camera.address', '{node}'],
  [
    'credentials in its address',
    at('http://a:b@10.0.0.7/'),
    'camera.address',
    'must not contain credentials',
  ],
  ['a password in its query', at('http://10.0.0.7/?usr=a&Pwd=b'), 'camera.address', 'write {password}'],
  ['{password} but no Secret', at('http://10.0.0.7/?pwd={password}'), 'camera.address', 'require secretRef'],
  ['properties', { camera, properties }, 'properties', 'does not apply to the frames of a camera'],
  ['steps', { ...frigate('gate'), stepSeconds: 1 }, 'stepSeconds', 'does not apply to the frames'],
  ['a timestamp', { camera, timestamp: 'time' }, 'timestamp', 'does not apply to the frames'],
  ['a device name with /', { camera, device: 'a/b' }, 'device', 'without /, + and #'],
  ['a device field in a JPEG', { ...frigate('gate'), device: 'id' }, 'device', 'put {device} in the topic'],
  ['{property} in a JPEG topic', frigate('gate/{property}'), 'mqtt', 'use {label} or +'],
  ['{label} inside a topic level', frigate('gate/a{label}'), 'mqtt', 'one whole level'],
  ['{label} twice', frigate('{label}/{label}'), 'mqtt', 'one whole level'],
  ['frames but no camera', { ...json, properties, frames: {} }, 'frames', 'requires camera'],
  ['neither properties nor a camera', json, 'properties', 'Required value'],
]

export const invalidCameras = cases.map(([name, fields, field, text]): InvalidManifest => ({
  name: `a sensor with ${name}`,
  manifest: minimalProfile({ sensors: [{ name: 'gate', ...fields }] }),
  says: [`spec.sensors[0].${field}`, text],
}))
