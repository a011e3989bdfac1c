apiVersion: v2
name: recarga
description: EV-charging servers with standbys, on an existing PostgreSQL
type: application
version: 0.17.0
kubeVersion: ">=1.30.0-0" # for the sleep of a preStop hook
