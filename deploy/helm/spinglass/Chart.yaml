apiVersion: v2
name: spinglass
description: A Spinglass agent on every node, which tell each other how they are
type: application
version: 0.1.4
appVersion: 0.1.4
