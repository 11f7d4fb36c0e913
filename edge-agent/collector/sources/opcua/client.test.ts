import { MessageSecurityMode } from 'node-opcua-client'
import { expect, it } from 'vitest'

import { choosePolicy } from './client.ts'

const PREFIX = 'http://opcfoundation.org/UA/SecurityPolicy#'

const offer = (mode: keyof typeof MessageSecurityMode, policy: string) => ({
  securityMode: MessageSecurityMode[mode],
  securityPolicyUri: PREFIX + policy,
})

it('prefers the policy that earlier releases used', () => {
  const endpoints = ['Aes256_Sha256_RsaPss', 'Basic256Sha256'].map((name) => offer('SignAndEncrypt', name))
  expect(choosePolicy('SignAndEncrypt', endpoints)).toBe(`${PREFIX}Basic256Sha256`)
})

it.each([
  {
    endpoints: [offer('None', 'None'), offer('Sign', 'Basic256Sha256')],
    message: /offers None, Sign \(Basic256Sha256\): enable SignAndEncrypt with .* or set security: Sign$/,
  },
  {
    endpoints: [offer('SignAndEncrypt', 'Basic128Rsa15'), offer('Sign', 'Invented')],
    message: /offers SignAndEncrypt \(Basic128Rsa15\), Sign \(unknown policy\): enable .* on it$/,
  },
])('never chooses a weaker mode or a deprecated policy: $message', ({ endpoints, message }) => {
  expect(() => choosePolicy('SignAndEncrypt', endpoints)).toThrow(message)
})
