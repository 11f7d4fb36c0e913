// Names that the chart and the operator share for the aggregated API.

/** The Service, and the ClusterRole that owns the APIService. */
export const API_NAME = 'tributary-api'
export const API_TLS_SECRET = 'tributary-api-tls'

/** In this ConfigMap, the API server publishes how it authenticates to aggregated APIs. */
export const AUTHENTICATION_CONFIG_MAP = {
  namespace: 'kube-system',
  name: 'extension-apiserver-authentication',
}
