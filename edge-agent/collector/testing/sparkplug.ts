// Sparkplug B messages from Eclipse Tahu, an encoder that shares no code with the collector's decoder.
import { type UMetric, type UPayload, encodePayload } from 'sparkplug-payload/lib/sparkplugbpayload.js'
import proto from 'sparkplug-payload/lib/sparkplugPayloadProto.js'

const { Payload } = proto.org.eclipse.tahu.protobuf

export function sparkplugPayload(metrics: UMetric[], fields: UPayload = {}): Uint8Array {
  return encodePayload({ metrics, ...fields })
}

/** Encodes metrics as given. Unlike `sparkplugPayload`, this can omit datatypes, as Sparkplug 3.0 allows. */
export function rawSparkplugPayload(
  metrics: proto.org.eclipse.tahu.protobuf.Payload.IMetric[],
  fields: UPayload = {},
): Uint8Array {
  return Payload.encode({ ...fields, metrics }).finish()
}
