// HTTP request cases. Most send the same input to the model `dense` and vary headers, parameters or encoding.
import { deflateSync, gzipSync } from 'node:zlib'

import type { RequestCase } from './cases.ts'

const X = { name: 'x', shape: [1, 4], datatype: 'FP32', data: [0.5, -1, 2, 0.25] }
const BODY = JSON.stringify({ inputs: [X] })
const BYTES = Buffer.from(Float32Array.from(X.data).buffer)
const JSON_LENGTH = 'Inference-Header-Content-Length'
const BINARY_HEAD = JSON.stringify({
  inputs: [{ ...X, data: undefined, parameters: { binary_data_size: 16 } }],
})

const withFields = (fields: object): RequestCase => ({ body: JSON.stringify({ inputs: [X], ...fields }) })
const withInput = (fields: object): RequestCase => withFields({ inputs: [{ ...X, ...fields }] })
const to = (model: string, request: RequestCase): RequestCase => ({
  ...request,
  path: `/v2/models/${model}/infer`,
})

const HEADERS = [
  ...['utf-8', 'UTF8', 'identity', 'none', 'br', 'gzip', 'deflate'].map(
    (name) => `Content-Encoding: ${name}`,
  ),
  ...['text/plain', 'application/octet-stream', 'application/x-www-form-urlencoded', 'nonsense'].map(
    (type) => `Content-Type: ${type}`,
  ),
  'Content-Type: application/json; charset=latin1',
  'Transfer-Encoding: chunked',
  'Accept: text/html',
  'Accept-Encoding: br',
  'Authorization: Bearer meant-for-a-proxy',
  'Origin: http://dashboard.example',
  ...['0', '5', '99999', 'many', String(BODY.length)].map((length) => `${JSON_LENGTH}: ${length}`),
]

const PARAMETERS = [
  { classification: 2 },
  { classification: 'yes' },
  { binary_data: false },
  { binary_data: 'false' },
  { binary_data: true },
  { binary_data_output: 1 },
  { binary_data_output: true },
  { binary_data_size: 16 },
  { binary_data_size: 'none' },
  { shared_memory_region: 'region', shared_memory_byte_size: 16 },
  { content_type: 'np', priority: 1, timeout: 0, sequence_id: 7 },
  { nested: { list: [1] } },
]

const PATHS = [
  '/v2/health/live',
  '/v2/models/dense',
  '/v2/models/dense/ready',
  '/v2/models/dense/versions/1',
  '/v2/models/dense/versions/1/ready',
  '/v2/models/city.dense',
  '/v2/models/described',
  '/v2/models/dense/',
  '/v2/models/absent',
]

export const REQUESTS: Readonly<Record<string, RequestCase>> = {
  plain: { body: BODY },
  ...Object.fromEntries(PATHS.map((path) => [`GET ${path}`, { path }])),
  ...Object.fromEntries(
    HEADERS.map((header) => {
      const [name = '', value = ''] = header.split(': ')
      return [`header ${header}`, { body: BODY, headers: { [name]: value } }]
    }),
  ),
  ...Object.fromEntries(
    PARAMETERS.flatMap((parameters) => {
      const name = JSON.stringify(parameters).replaceAll('"', "'")
      return [
        [`parameters of the request ${name}`, withFields({ parameters })],
        [`parameters of an input ${name}`, withInput({ parameters })],
        [`parameters of an output ${name}`, withFields({ outputs: [{ name: 'y', parameters }] })],
      ]
    }),
  ),
  'version in the path': { body: BODY, path: '/v2/models/dense/versions/1/infer' },
  'qualified name': to('city.dense', { body: BODY }),
  'escaped name': to('d%65nse', { body: BODY }),
  'query string': { body: BODY, path: '/v2/models/dense/infer?verbose=1' },
  'an id': withFields({ id: 'request-1' }),
  'an empty id': withFields({ id: '' }),
  'null for optional fields': withFields({ id: null, parameters: null, outputs: null }),
  'unknown fields': withFields({ model_name: 'other', trace: { spans: [[1], [2]] } }),
  'an unknown field nested 40 deep': { body: BODY.replace('{', `{"x":${'['.repeat(40)}${']'.repeat(40)},`) },
  'an unknown field nested 500 deep': {
    body: BODY.replace('{', `{"x":${'['.repeat(500)}${']'.repeat(500)},`),
  },
  'brackets in a string': withFields({ note: `\\"${'[{'.repeat(500)}` }),
  'no outputs named': withFields({ outputs: [] }),
  'an output named twice': withFields({ outputs: [{ name: 'y' }, { name: 'y' }] }),
  'byte order mark': { body: `\uFEFF${BODY}` },
  'white space': { body: `\r\n ${JSON.stringify({ inputs: [X] }, undefined, '\t')}\n` },
  'a megabyte of white space': { body: BODY + ' '.repeat(2 ** 20) },
  'a repeated key': { body: BODY.replace('{', '{"inputs":[],') },
  'nested data': withInput({ shape: [2, 4], data: [X.data, [1, 2, 3, 4]] }),
  'long integers as floats': { body: BODY.replace('0.25', '12345678901234567890') },
  'numbers too small for float32': withInput({ data: [1e-60, 0, -0, 1] }),
  'another datatype': withInput({ datatype: 'FP64' }),
  'too few elements': withInput({ data: [1] }),
  gzip: { body: gzipSync(BODY), headers: { 'Content-Encoding': 'gzip' } },
  deflate: { body: deflateSync(BODY), headers: { 'Content-Encoding': 'deflate' } },
  'raw bytes': { body: BYTES, headers: { [JSON_LENGTH]: '0' } },
  'binary tensor': {
    body: Buffer.concat([Buffer.from(BINARY_HEAD), BYTES]),
    headers: { [JSON_LENGTH]: String(BINARY_HEAD.length) },
  },
  integers: to('tokens', withInput({ shape: [1, 3], datatype: 'INT64', data: [0, 7, -1] })),
  'integers as strings': to('tokens', withInput({ shape: [1, 3], datatype: 'INT64', data: ['0', '7', '1'] })),
  'one of two outputs': to('scores-and-class', withFields({ outputs: [{ name: 'class' }] })),
  'names of classes': to('described', withFields({ outputs: [{ name: 'predict' }] })),
  'a tensor for each column': to(
    'described',
    withFields({
      inputs: ['d', 'c', 'b', 'a'].map((name, at) => ({ name, shape: [1], datatype: 'INT32', data: [at] })),
    }),
  ),
}
