apiVersion: v2
name: spinglass
description: A Spinglass agent on every node, which tell each other how they are
type: application
version: 0.2.0
appVersion: 0.2.0
