apiVersion: v2
name: tributary-site
description: Joins a Tributary federation from another cluster
type: application
version: 0.7.0
appVersion: 0.7.0
