apiVersion: v2
name: rollcall
description: A distributed registry for AI agents and services
version: 0.6.0
appVersion: 0.6.0
