// The HTTP connection of a camera, and the frame settings of any sensor that delivers JPEG images.
import * as z from 'zod'
import { SecretRef } from './connections.ts'
import { rule, seconds, validations } from '../common/rules.ts'

const SERVER = String.raw`https?://(([-A-Za-z0-9.]|[{]node[}])+|\[[0-9a-fA-F:.]+\])(:[0-9]{1,5})?`
const PATH = String.raw`([/?]([-A-Za-z0-9._~%/?:@!$&()*+,;=]|[{](node|username|password)[}])*)?`
const USER_INFO = '^[A-Za-z]+://[^/]*@'
const LITERAL_PASSWORD = '[?&;_](password|passwd|pass|pwd|loginpas|token|apikey)=[^{&]'

export const CameraSource = z
  .object({
    address: z
      .string()
      .min(1)
      .max(512)
      .describe(
        'HTTP or HTTPS URL of a JPEG snapshot or an MJPEG stream. The collector detects which of the two it is. {node} expands to the node name. In the path and query, {username} and {password} expand to the values in the Secret of secretRef.',
      ),
    timeoutSeconds: seconds(1, 3600)
      .optional()
      .describe('Time allowed for a snapshot, or between two frames of a stream. Default: 10.'),
    secretRef: SecretRef,
  })
  .meta(
    // These rules are on the object and show no value, so that no error quotes an address with a password.
    validations(
      rule(
        `self.address.matches(r'^${SERVER}${PATH}$') || self.address.matches(r'${USER_INFO}')`,
        'must be http://HOST:PORT/PATH or https://HOST:PORT/PATH, with no placeholders but {node}, {username} and {password}; for RTSP, use the address of go2rtc',
        { fieldPath: '.address' },
      ),
      rule(
        `!self.address.matches(r'${USER_INFO}')`,
        'must not contain credentials: put username and password in the Secret of secretRef',
        { fieldPath: '.address' },
      ),
      rule(
        `!self.address.lowerAscii().matches(r'${LITERAL_PASSWORD}')`,
        'must not contain a password or token: write {password}, and put the value in the Secret of secretRef',
        { fieldPath: '.address' },
      ),
      rule(
        "has(self.secretRef) || !(self.address.contains('{username}') || self.address.contains('{password}'))",
        '{username} and {password} require secretRef',
        { fieldPath: '.address' },
      ),
    ),
  )
  .describe(
    'Reads JPEG frames from a camera over HTTP. The collector uses Basic or Digest authentication if the camera asks for it, and follows up to three redirects on the same origin.',
  )

export const Frames = z
  .object({
    perSecond: z
      .number()
      .gt(0)
      .max(30)
      .optional()
      .describe(
        'Frames to take per second from each camera, such as 0.1 for one in ten seconds. Default: 1; over MQTT, every frame.',
      ),
    storeEverySeconds: seconds(1, 86_400)
      .optional()
      .describe(
        'Stores only one frame per camera in each interval of this many seconds. Actuators still get every frame. If unset, all frames are stored.',
      ),
    frozenAfterSeconds: seconds(0, 86_400)
      .optional()
      .describe(
        'A camera that repeats one image for this long is reported, and no longer drives actuators. 0: never. Default: 30.',
      ),
  })
  .describe(
    'For a sensor that gets images from a camera or as JPEG over MQTT: how many frames to take and store, and when a camera counts as frozen.',
  )
