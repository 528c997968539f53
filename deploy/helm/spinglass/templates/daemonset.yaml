{{- if contains "=" (toString .Values.storeServerLabel) }}
{{- fail "storeServerLabel is the key of a label, such as spinglass-server: leave out = and the value" }}
{{- end }}
{{- /* With servers there are two sets, on different nodes. The first keeps the release's name. */}}
{{- range $role := ternary (list "client" "server") (list "auto") (not (empty .Values.storeServerLabel)) }}
{{- with $ }}
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: {{ .Release.Name }}{{ if eq $role "server" }}-server{{ end }}
  labels: {{- include "spinglass.labels" . | nindent 4 }}
spec:
  selector:
    matchLabels: {{- include "spinglass.selector" . | nindent 6 }}
      {{- if eq $role "server" }}
      app.kubernetes.io/component: server
      {{- end }}
  # Time for a new agent to catch up with the store, if readiness does not show it.
  minReadySeconds: 10
  updateStrategy:
    rollingUpdate:
      maxUnavailable: {{ if eq $role "server" }}1{{ else }}10%{{ end }}
  template:
    metadata:
      labels: {{- include "spinglass.labels" . | nindent 8 }}
        {{- if eq $role "server" }}
        app.kubernetes.io/component: server
        {{- end }}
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
      {{- if .Values.priorityClassName }}
      priorityClassName: {{ .Values.priorityClassName }}
      {{- else if and (kindIs "invalid" .Values.priorityClassName) (eq .Release.Namespace "kube-system") }}
      priorityClassName: system-node-critical
      {{- end }}
      {{- with .Values.storeServerLabel }}
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
              - matchExpressions:
                  - {key: {{ quote . }}, operator: {{ if eq $role "server" }}Exists{{ else }}DoesNotExist{{ end }}}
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
            {{- if .Values.storeServerLabel }}
            - {name: SPINGLASS_STORE_ROLE, value: {{ $role }}}
            {{- end }}
            {{- if .Values.httpTokenSecret }}
            - {name: SPINGLASS_HTTP_REMOTE, value: "[$(NODE_ADDRESS)]:7780"}
            - {name: SPINGLASS_HTTP_TOKEN, value: /etc/spinglass-http/token}
            {{- end }}
            - name: SPINGLASS_SEEDS
              value: "{{ .Release.Name }}.{{ .Release.Namespace }}.svc:{{ .Values.port }}"
            - {name: SPINGLASS_GROUP_KEY, value: /etc/spinglass-key/group.key}
            - {name: SPINGLASS_STATE, value: /var/lib/spinglass}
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
            {{- if .Values.httpTokenSecret }}
            - {name: token, mountPath: /etc/spinglass-http, readOnly: true}
            {{- end }}
      volumes:
        - name: settings
          configMap: {name: "{{ .Release.Name }}"}
        - name: key
          secret: {secretName: "{{ required "groupKeySecret names the secret with the group's key" .Values.groupKeySecret }}", defaultMode: 0400}
        - name: state
          hostPath: {path: "{{ .Values.stateFolder }}", type: DirectoryOrCreate}
        - name: socket
          emptyDir: {}
        {{- with .Values.httpTokenSecret }}
        - name: token
          secret: {secretName: {{ quote . }}, defaultMode: 0400}
        {{- end }}
{{- end }}
{{- end }}
