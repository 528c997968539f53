apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "spinglass.labels" . | nindent 4 }}
spec:
  selector:
    matchLabels: {{- include "spinglass.selector" . | nindent 6 }}
  # Time for a new agent to catch up with the store, if readiness does not show it.
  minReadySeconds: 10
  updateStrategy:
    rollingUpdate:
      maxUnavailable: 10%
  template:
    metadata:
      labels: {{- include "spinglass.labels" . | nindent 8 }}
      annotations:
        # New settings make new pods.
        checksum/settings: {{ .Values.settings | sha256sum }}
    spec:
      # The node's own address: neither NAT nor an overlay between members. The doors for HTTP and
      # SQL are on the node's loopback, where programs of the node reach them.
      hostNetwork: true
      dnsPolicy: ClusterFirstWithHostNet
      automountServiceAccountToken: false
      enableServiceLinks: false
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ . }}
      {{- end }}
      {{- with .Values.nodeSelector }}
      nodeSelector: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.tolerations }}
      tolerations: {{- toYaml . | nindent 8 }}
      {{- end }}
      # It hands its part of the store over before it stops, which takes at most 40 s.
      terminationGracePeriodSeconds: 45
      containers:
        - name: agent
          image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args: [agent]
          env:
            - name: NODE_ADDRESS
              valueFrom: {fieldRef: {fieldPath: status.hostIP}}
            - name: SPINGLASS_NAME
              valueFrom: {fieldRef: {fieldPath: spec.nodeName}}
            - {name: SPINGLASS_CONFIG, value: /etc/spinglass/agent.toml}
            # An IPv6 address needs the brackets, and an IPv4 address may have them.
            - {name: SPINGLASS_BIND, value: "[$(NODE_ADDRESS)]:{{ .Values.port }}"}
            {{- with .Values.metricsPort }}
            - {name: SPINGLASS_METRICS, value: "[$(NODE_ADDRESS)]:{{ . }}"}
            {{- end }}
            {{- with .Values.storeExpect }}
            - {name: SPINGLASS_STORE_EXPECT, value: "{{ . }}"}
            {{- end }}
            - name: SPINGLASS_SEEDS
              value: "{{ .Release.Name }}.{{ .Release.Namespace }}.svc:{{ .Values.port }}"
            - {name: SPINGLASS_GROUP_KEY, value: /etc/spinglass-key/group.key}
            - {name: SPINGLASS_STATE, value: /var/lib/spinglass}
            # The agent stays the same member after a restart: its key is in the state folder.
            - {name: SPINGLASS_KEEP_IDENTITY, value: "true"}
            - {name: SPINGLASS_SOCKET, value: /run/spinglass/agent.sock}
          livenessProbe:
            httpGet: {host: 127.0.0.1, port: 7780, path: /healthz}
            periodSeconds: 10
            failureThreshold: 6
          readinessProbe:
            # /readyz fails until an agent has met another, so it does not suit a single node.
            httpGet:
              host: 127.0.0.1
              port: 7780
              path: {{ if gt (int .Values.storeExpect) 1 }}/readyz{{ else }}/healthz{{ end }}
          resources: {{- toYaml .Values.resources | nindent 12 }}
          securityContext:
            # Root owns the key and the folder on the node; it may do nothing else that root may.
            runAsUser: 0
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
            seccompProfile: {type: RuntimeDefault}
          volumeMounts:
            - {name: settings, mountPath: /etc/spinglass}
            - {name: key, mountPath: /etc/spinglass-key, readOnly: true}
            - {name: state, mountPath: /var/lib/spinglass}
            - {name: socket, mountPath: /run/spinglass}
      volumes:
        - name: settings
          configMap: {name: "{{ .Release.Name }}"}
        - name: key
          secret: {secretName: "{{ required "groupKeySecret names the secret with the group's key" .Values.groupKeySecret }}", defaultMode: 0400}
        - name: state
          hostPath: {path: "{{ .Values.stateFolder }}", type: DirectoryOrCreate}
        - name: socket
          emptyDir: {}
