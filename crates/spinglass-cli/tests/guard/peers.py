"""fail2ban and CrowdSec at their default thresholds, on the testbed's logs."""

import json
import shutil
import subprocess
from pathlib import Path

from testbed import Machine, run, wait

FAIL2BAN = "fail2ban-client -c /run/guard/fail2ban"
CROWDSEC_PARTS = [
    "parsers/s00-raw/crowdsecurity/syslog-logs.yaml",
    "parsers/s01-parse/crowdsecurity/sshd-logs.yaml",
    "parsers/s02-enrich/crowdsecurity/dateparse-enrich.yaml",
    "scenarios/crowdsecurity/ssh-bf.yaml",
    "scenarios/crowdsecurity/ssh-slow-bf.yaml",
]


def start_fail2ban(machines: list[Machine]) -> None:
    """Starts one server with an independent jail for each machine's log, and no actions."""
    shutil.copytree("/etc/fail2ban", "fail2ban", ignore=shutil.ignore_patterns("jail.d", "*.local"))
    Path("/run/fail2ban").mkdir()
    server = "[Definition]\nlogtarget = /run/guard/fail2ban.log\ndbfile = None\n"
    Path("fail2ban/fail2ban.local").write_text(server)
    jail = "[{0}]\nenabled = true\nfilter = sshd\naction =\nlogpath = /run/guard/{0}.auth\n"
    Path("fail2ban/jail.local").write_text("".join(jail.format(it.name) for it in machines))
    run(f"{FAIL2BAN} start")


def fail2ban_bans(client: str, failures: int) -> int:
    """The number of jails that ban the client, once they have seen all its failures."""
    log = Path("fail2ban.log")
    wait(lambda: log.read_text().count(f"Found {client} ") >= failures)
    return log.read_text().count(f"Ban {client}\n")


def crowdsec_alerts(package: Path, machines: list[Machine]) -> list[str]:
    """Replays the merged logs of these machines through an unpacked Debian package of CrowdSec."""
    folder = Path(f"crowdsec-{len(machines)}").resolve()
    shutil.copytree(package / "etc/crowdsec", folder)
    hub = package / "usr/share/crowdsec/hub"
    for part in CROWDSEC_PARTS:
        link = folder / part.replace("crowdsecurity/", "")
        link.parent.mkdir(parents=True, exist_ok=True)
        link.symlink_to(hub / part)
    settings = {
        "common": {"log_media": "stdout", "log_level": "info"},
        "config_paths": {"config_dir": folder, "data_dir": folder, "hub_dir": hub},
        "crowdsec_service": {"parser_routines": 1, "acquisition_path": folder / "acquis.yaml"},
        "db_config": {"type": "sqlite", "db_path": folder / "db"},
        "api": {
            "client": {"credentials_path": folder / "client.yaml"},
            "server": {"listen_uri": "127.0.0.1:8080", "profiles_path": folder / "profiles.yaml"},
        },
    }
    (folder / "config.yaml").write_text(json.dumps(settings, default=str))
    (folder / "client.yaml").touch()
    logs = "".join(Path(f"{it.name}.auth").read_text() for it in machines)
    (folder / "auth").write_text("".join(sorted(logs.splitlines(keepends=True))))
    run(f"{package}/usr/bin/cscli -c {folder}/config.yaml machines add test --auto")
    command = f"{package}/usr/bin/crowdsec -c config.yaml -type syslog -dsn file://{folder}/auth"
    output = subprocess.check_output(
        command.split(), cwd=folder, stderr=subprocess.STDOUT, text=True, timeout=120
    )
    return [line.split(" performed ")[1] for line in output.splitlines() if " performed " in line]
