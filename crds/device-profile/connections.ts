// Fields shared by the MQTT, OPC UA and camera connections of a DeviceProfile.
import * as z from 'zod'
import { ObjectName } from '../common/kubernetes.ts'
import { rule } from '../common/rules.ts'

/** A host name, an IPv4 address, or an IPv6 address in brackets. */
export const HOST = String.raw`([A-Za-z0-9]([-A-Za-z0-9.]*[A-Za-z0-9])?|\[[0-9a-fA-F:.]+\])`

export const SecretRef = z
  .object({ name: ObjectName.describe('Name of the Secret.') })
  .describe(
    "Secret with the credentials, in the DeviceProfile's namespace. It may have the keys username, password and ca.crt. For MQTT and cameras, it may also have tls.crt and tls.key. Only collectors mount it, and they reconnect when it changes.",
  )
  .optional()

export const oneConnection = rule(
  'has(self.mqtt) != has(self.opcua)',
  'must set exactly one of mqtt and opcua',
)
