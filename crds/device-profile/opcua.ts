// The OPC UA connection of a sensor or an actuator.
import * as z from 'zod'
import { HOST, SecretRef } from './connections.ts'
import { patternString } from '../common/rules.ts'

const opcUa = {
  address: patternString(
    new RegExp(`^opc[.]tcp://${HOST}(:[0-9]{1,5})?(/[^ ]*)?$`),
    300,
    'opc.tcp://HOST:PORT/PATH',
  ).describe('Address of the server. Default port: 4840.'),
  security: z
    .enum(['SignAndEncrypt', 'Sign', 'None'])
    .default('SignAndEncrypt')
    .describe(
      'Security mode. With Sign, others on the network can read the traffic. With None, they can also modify it. The security policy is Basic256Sha256, Aes256_Sha256_RsaPss or Aes128_Sha256_RsaOaep, whichever the server offers.',
    ),
  secretRef: SecretRef,
}

export const OpcUaSource = z
  .object(opcUa)
  .describe(
    "Reads from a PLC or other OPC UA server. Set each property's `field` to an OPC UA node ID, such as ns=2;s=Speed or nsu=urn:press;s=Speed.",
  )

export const OpcUaTarget = z
  .object({
    ...opcUa,
    nodeId: patternString(
      /^(ns=[0-9]{1,5};|nsu=[^;]+;)?[isgb]=.+$/,
      256,
      'a node ID, such as ns=2;s=Speed',
    ).describe(
      "ID of the OPC UA node to write, such as ns=2;s=Valve or nsu=urn:press;s=Valve. The payload is converted to that OPC UA node's data type.",
    ),
  })
  .describe('Writes to a PLC or other OPC UA server.')
