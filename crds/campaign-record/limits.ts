// The bounds of a CampaignRecord, and how its size is measured.

export const RECORD_FORMAT_VERSION = 1
export const MAX_RECORDED_ROUNDS = 500
export const MAX_CLASS_NAME_LENGTH = 64
export const MAX_OMITTED_FIELDS = 96

/** The whole object has at most 128 KiB. The rest is for its metadata, including what the API server adds. */
export const MAX_SPEC_BYTES = 124 * 1024

/** Characters that the API server's JSON encoder writes as six bytes, such as \u003c. */
const ESCAPED = /[<>&\u2028\u2029]/g

/** The size of a value as the API server encodes it. */
export function measureJson(value: unknown): number {
  return new TextEncoder().encode(JSON.stringify(value).replace(ESCAPED, '\\u0000')).length
}
