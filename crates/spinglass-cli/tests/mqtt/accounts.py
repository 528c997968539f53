"""The same users, password hashes and TLS certificate for agents and for mosquitto."""

import json
from pathlib import Path

from runner import run
from testbed import PORT, Mosquitto

ADMIN, GUEST = ("admin", "first secret"), ("guest", "second secret")
RIGHTS = {
    "admin": ["#", "$app/#", "$SYS/#"],
    "guest": ["+/open/#", "sentinel/#", "+/users/%u", "+/clients/%c"],
}
REQUEST = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2"
TLS_ONLY = (
    f"--mqtt 0.0.0.0:{PORT} --mqtt-users users.toml --mqtt-tls-cert tls.crt --mqtt-tls-key tls.key"
)
AGENT = f"{TLS_ONLY} --mqtt-plain"
MOSQUITTO = """password_file passwords
acl_file rights
listener {tls}
certfile tls.crt
keyfile tls.key
listener {ws}
protocol websockets
socket_domain ipv4
listener {wss}
protocol websockets
socket_domain ipv4
certfile tls.crt
keyfile tls.key
""".format(**Mosquitto.ports)


def write():
    """Writes the files that the settings above name. The two users have different hash types."""
    run("mosquitto_passwd -c -b passwords", *ADMIN)
    run("mosquitto_passwd -H sha512 -b passwords", *GUEST)
    users, rights = [], []
    for line in Path("passwords").read_text().splitlines():
        name, digest = line.split(":")
        filters = json.dumps(RIGHTS[name])
        users += [f"[users.{name}]", f'password = "{digest}"']
        users += [f"publish = {filters}", f"subscribe = {filters}"]
        rights += [f"user {name}"]
        rights += [f"{'pattern' if '%' in it else 'topic'} readwrite {it}" for it in RIGHTS[name]]
    Path("users.toml").write_text("\n".join(users) + "\n")
    Path("rights").write_text("\n".join(rights) + "\n")
    run(f"{REQUEST} -subj /CN=root -keyout root.key -out root.crt -addext keyUsage=keyCertSign")
    run(
        f"{REQUEST} -subj /CN=broker -keyout tls.key -out tls.crt -CA root.crt -CAkey root.key "
        "-addext basicConstraints=CA:FALSE "
        "-addext subjectAltName=IP:192.0.2.1,IP:192.0.2.2,IP:192.0.2.3,IP:192.0.2.4,IP:192.0.2.5"
    )
