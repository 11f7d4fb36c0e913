// Sparkplug B messages from Eclipse Tahu, an encoder that shares no code with the collector's decoder.
import { type UMetric, type UPayload, encodePayload } from 'sparkplug-payload/lib/sparkplugbpayload.js'
import proto from 'sparkplug-payload/lib/sparkplugPayloadProto.js'

const { Payload } = proto.org.eclipse.tahu.protobuf

export function sparkplugPayload(metrics: UMetric[], fields: UPayload = {}): Uint8Array {
  return encodePayload({ metrics, ...fields })
}

/** Encodes metrics as given. Unlike `sparkplugPayload`, it can omit the datatype, as Sparkplug 3.0 data does. */
export function rawSparkplugPayload(
  metrics: proto.org.eclipse.tahu.protobuf.Payload.IMetric[],
  fields: UPayload = {},
): Uint8Array {
  return Payload.encode({ ...fields, metrics }).finish()
}
