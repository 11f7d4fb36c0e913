import { expect, it } from 'vitest'
import { readConnection } from './connection.ts'

const URL = 'https://mlflow.example'

it.each([
  ['localhost:5000', {}, 'must be a URL that starts with https://'],
  [
    'https://ada:secret@mlflow.example',
    {},
    'must not contain a user or password: set MLFLOW_TRACKING_USERNAME',
  ],
  [`${URL}/#/experiments/1`, {}, 'not of a page'],
  [`${URL}?token=secret`, {}, 'not of a page'],
  [URL, { MLFLOW_TRACKING_PASSWORD: 'secret' }, 'MLFLOW_TRACKING_PASSWORD together'],
  [URL, { MLFLOW_TRACKING_TOKEN: 'secret\nmore' }, 'MLFLOW_TRACKING_TOKEN must be one line'],
  [URL, { MLFLOW_TRACKING_AUTH: 'kubernetes' }, 'are not supported'],
  [URL, { MLFLOW_TRACKING_AWS_SIGV4: 'true' }, 'are not supported'],
  [URL, { MLFLOW_TRACKING_INSECURE_TLS: 'yes' }, 'must be true or false'],
  [URL, { MLFLOW_TRACKING_SERVER_CERT_PATH: '/missing.pem' }, 'cannot read /missing.pem: ENOENT'],
  [URL, { MLFLOW_TRACKING_SERVER_CERT_PATH: import.meta.filename }, 'holds no certificate'],
])('rejects %s with %j, and quotes no credentials', async (url, environment, message) => {
  const error = String(await readConnection(url, environment).catch((cause: unknown) => cause))
  expect(error).toContain(message)
  expect(error).not.toContain('secret')
})

it.each([
  ['http://mlflow.example', ['the credentials travel to mlflow.example unencrypted; use https://']],
  ['http://localhost:5000', []],
  [URL, []],
])('for a token and %s, warns %j', async (url, warnings) => {
  expect((await readConnection(url, { MLFLOW_TRACKING_TOKEN: 'secret' })).warnings).toEqual(warnings)
})
