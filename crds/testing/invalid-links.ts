// DeviceProfiles with an invalid spec.link.
import { minimalProfile, type InvalidManifest } from './manifests.ts'

export const links: InvalidManifest[] = [
  ...['ZigBee', 'BLE', 'LoRaWAN'].map((technology) => ({
    name: `link technology ${technology}`,
    manifest: minimalProfile({ link: { technology } }),
    says: ['spec.link.technology', `"${technology}"`, 'make such devices sensors of a gateway'],
  })),
  {
    name: 'an unknown link technology',
    manifest: minimalProfile({ link: { technology: 'NB-IoT', bandwidth: '2500' } }),
    says: ['spec.link.technology', '"NB-IoT"', 'must be one of WiFi, NBIoT, Ethernet, LTE, 5G'],
  },
  ...[{ technology: 'Ethernet' }, { technology: 'LTE' }, { technology: '5G' }, { bytesPerDay: '50M' }].map(
    (link) => ({
      name: `a link with only ${Object.entries(link).flat().join(' ')}`,
      manifest: minimalProfile({ link }),
      says: ['spec.link.bandwidth', 'Required value', 'only technology WiFi and NBIoT have a default'],
    }),
  ),
  ...['uploadBandwidth', 'bytesPerDay'].map((field) => ({
    name: `a link with ${field} below 1Ki`,
    manifest: minimalProfile({ link: { technology: 'WiFi', [field]: '50m' } }),
    says: [`spec.link.${field}`, '"50m"', 'must be at least 1Ki bytes'],
  })),
  ...Object.entries({ bandwidth: '10Mbps', bytesPerDay: '50MB' }).map(([field, value]) => ({
    name: `a link with ${field} ${value}`,
    manifest: minimalProfile({ link: { technology: 'WiFi', [field]: value } }),
    says: [`spec.link.${field}`, `"${value}"`, 'without a unit, such as'],
  })),
]
