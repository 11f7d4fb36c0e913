import { expect, it } from 'vitest'

import { encodeOutput, encodePayload } from './encode.ts'

it.each([
  ['true', 'Boolean', true],
  ['2', 'Boolean', true],
  ['0', 'Boolean', false],
  ['false', 'Int16', 0],
  ['-32768', 'Int16', -32_768],
  ['1e3', 'UInt16', 1000],
  ['3.0', 'Byte', 3],
  ['-1', 'Int64', [0xffff_ffff, 0xffff_ffff]],
  ['9007199254740993', 'UInt64', [0x20_0000, 1]],
  ['2.7', 'Double', 2.7],
  ['ON', 'String', 'ON'],
])('encodes the payload %s as %s', (payload, type, value) => {
  expect(encodePayload(payload, type)).toEqual(value)
})

it.each([
  ['ON', 'Boolean', 'Boolean requires a number, true or false'],
  [' ', 'Double', 'Double requires a number'],
  ['2.7', 'Int16', 'Int16 requires an integer'],
  ['70000', 'Int16', 'Int16 requires -32768 to 32767'],
  ['-1', 'UInt32', 'UInt32 requires 0 to 4294967295'],
  ['9223372036854775808', 'Int64', 'to 9223372036854775807'],
  ['1e39', 'Float', 'Float requires -3.4e38 to 3.4e38'],
])('rejects the payload %s for data type %s', (payload, type, message) => {
  expect(() => encodePayload(payload, type)).toThrow(message)
})

it.each([
  ['2.7', 'Int16', 3],
  ['-0.4', 'Byte', 0],
  ['{"value":2.7}', 'Double', 2.7],
  ['{"value":0.2}', 'Boolean', false],
  ['{"value":1,"class":"open"}', 'Boolean', true],
  ['{"value":2.7}', 'String', '{"value":2.7}'],
])('encodes the output %s as %s', (payload, type, value) => {
  expect(encodeOutput(payload, type)).toEqual(value)
})

it.each([
  ['255.5', 'Byte', 'Byte requires 0 to 255'],
  ['{"value":2}', 'Boolean', 'Boolean requires 0 to 1'],
  ['{"value":null}', 'Double', 'value is not a finite number'],
])('rejects the output %s for data type %s', (payload, type, message) => {
  expect(() => encodeOutput(payload, type)).toThrow(message)
})
