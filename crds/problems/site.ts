// The reasons of a Site.
import { info, warning } from './advice.ts'
import { hubRejected } from './hub.ts'
import type { Rows } from './row.ts'

const ASK_OWNER = 'Ask its owner to run tributary site status.'

export const SITE = {
  Connected: { conditions: { Ready: 'Normal' }, message: () => 'the site is connected to the hub' },
  NeverConnected: {
    conditions: { Ready: 'None' },
    message: () => 'no site has connected with this name and key',
    advice: info('The site has not connected yet.', ASK_OWNER),
  },
  Disconnected: {
    conditions: { Ready: 'Warning' },
    message: (time: string) => `the site has been disconnected since ${time}`,
    advice: info('The site is not connected to the hub.', ASK_OWNER),
    note: 'It keeps serving.',
  },
  NameConflict: {
    conditions: { Ready: 'Warning' },
    message: () => 'a Node has the same name: join again with another --name',
    advice: warning(
      'A Node has the same name, so the site is not admitted.',
      'Have the site join under another name.',
    ),
  },
  HubRejected: hubRejected({ Ready: 'Warning' }),
} satisfies Rows
