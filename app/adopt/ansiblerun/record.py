"""Runs ansible-playbook and reports each action to gyrum.

Usage: record.py LIMIT DEFAULT_HOST ansible-playbook ARGUMENT...

Events are JSON lines on descriptor 3. gyrum answers each on descriptor 4, after it has examined the machine.
A callback plugin would not do: it is loaded after the first vaults are opened, and cannot skip a task.
"""
import json
import os
import re
import subprocess
import sys
from collections.abc import Mapping

LIMIT, DEFAULT_HOST = sys.argv[1:3]
del sys.argv[:3]

from ansible.cli.playbook import main  # first, because it initializes the locale and the display
import yaml
from ansible.errors import AnsibleError
from ansible.executor.playbook_executor import PlaybookExecutor
from ansible.executor.task_queue_manager import TaskQueueManager
from ansible.parsing.dataloader import DataLoader
from ansible.parsing.vault import VaultLib
from ansible.plugins.action import ActionBase
from ansible.plugins.lookup import LookupBase

LOCAL = ("localhost", "127.0.0.1", "::1")
OFFLINE = re.compile(r"network is unreachable|failure in name resolution|could not resolve|name or service not known|"
                     r"failed to establish a new connection|EAI_AGAIN", re.I)
INI_VARIABLE = re.compile(r"""(\w+) *= *(?:"(.*?)"|'(.*?)'|(\S+))""")
INLINE_VAULT = re.compile(r"(\w+)\s*:\s*!vault[^$]*\$ANSIBLE_VAULT;.*\s+([0-9a-f]{64})")
PLAY_HOSTS = re.compile(r"\b(ansible_play_(hosts|hosts_all|batch)|play_hosts)\b")
SECRET_LOOKUP = re.compile(r"password|random_string|vault|secret|bitwarden|keyring|lastpass|sops")


class Run:
    host = None
    play = None
    action = None  # the outermost action in progress
    paths = []  # the paths that its modules reported
    opened = []  # the vault files that it opened
    inline_names = {}
    registered = set()
    inventory = None
    several = False  # whether the play has other hosts
    play_hosts = []  # the files that list the play's hosts
    held_back = set()  # the machine's running services that the copy did not start


def text(value):
    return value.decode("utf-8", "replace") if isinstance(value, bytes) else str(value)


def plain(value):
    if isinstance(value, Mapping):
        return {text(k): plain(v) for k, v in value.items()}
    if isinstance(value, (list, tuple, set)):
        return [plain(v) for v in value]
    return value if value is None or isinstance(value, (bool, int)) else text(value)


def listed(value):
    return list(value) if isinstance(value, (list, tuple)) else [] if value is None else [value]


def send(event, **fields):
    line = json.dumps(plain(dict(fields, event=event))).encode() + b"\n"
    while line:
        line = line[os.write(3, line):]
    return os.read(4, 1)


def wraps(cls, name):
    original = getattr(cls, name)
    return lambda wrapper: setattr(cls, name, lambda *args, **kwargs: wrapper(original, *args, **kwargs))


def note_plaintext(content):
    Run.inline_names.update((start, name) for name, start in INLINE_VAULT.findall(content))
    if not content.startswith("$ANSIBLE_VAULT"):
        send("plaintext", text=content)


def note_play_hosts(path, content):
    if PLAY_HOSTS.search(content):
        Run.play_hosts.append(os.path.relpath(path))


@wraps(DataLoader, "load_from_file")
def load_from_file(original, self, file_name, *args, **kwargs):
    path = self.path_dwim(file_name)
    if path not in self._FILE_CACHE and os.path.isfile(path):
        with open(path, "rb") as f:
            content = text(f.read())
        note_plaintext(content)
        note_play_hosts(path, content)
    return original(self, file_name, *args, **kwargs)


def looks_like_token(key):
    """Reports whether a mapping's key is likely a secret, and not the name of a field, host or user."""
    return any(re.search(r"\d[A-Za-z]", word) and (len(word) >= 16 or not word.islower()) for word in re.findall(r"[A-Za-z0-9]{8,}", key)) \
        or bool(re.fullmatch(r"[0-9a-fA-F-]{32,}", key))


def leaves(name, node):
    if isinstance(node, yaml.MappingNode):
        for key, value in node.value:
            if name and looks_like_token(text(key.value)):
                yield dict(name=name + "_entry", value=text(key.value))
            yield from leaves((name + "_" if name else "") + text(key.value), value)
    elif isinstance(node, yaml.SequenceNode):
        for value in node.value:
            yield from leaves(name, value)
    elif not node.tag.endswith((":bool", ":null")):
        yield dict(name=name, value=node.value)
        if re.search(r"{[{%]", node.value):  # the literal parts of a template
            for parts in re.findall(r"(?:^|[}%]})([^{]{4,})|'([^']{8,})'|\"([^\"]{8,})\"", node.value):
                yield dict(name=name, value="".join(parts))


@wraps(VaultLib, "decrypt_and_get_vault_id")
def decrypt(original, self, vaulttext, *args, **kwargs):
    result = original(self, vaulttext, *args, **kwargs)
    name = Run.inline_names.get(text(vaulttext).split()[1][:64])
    secrets = [dict(name=name or "vault", value=text(result[0]))]
    try:
        node = yaml.compose(result[0], Loader=yaml.SafeLoader)
        if isinstance(node, yaml.CollectionNode):
            secrets += leaves(name or "", node)
    except yaml.YAMLError:
        pass  # a password or a key, and not variables
    if len(secrets) == 1 and Run.host is None and not name:  # an inventory in INI format
        for key, *value in INI_VARIABLE.findall(text(result[0])):
            secrets.append(dict(name=key, value="".join(value)))
    send("vault", secrets=secrets)
    return result


@wraps(DataLoader, "get_real_file")
def get_real_file(original, self, file_path, *args, **kwargs):
    real = original(self, file_path, *args, **kwargs)
    if real in self._tempfiles:
        Run.opened.append(file_path)
    return real


def play_patterns(loader, path):
    for play in listed(loader.load_from_file(path)):
        for key, value in play.items() if isinstance(play, Mapping) else ():
            if key == "hosts":
                yield from (text(pattern) for pattern in listed(value))
            elif key.endswith("import_playbook") and "{{" not in value:
                yield from play_patterns(loader, os.path.join(os.path.dirname(path), value))


def choose_host(inventory, patterns):
    names = [host.name for host in inventory.get_hosts("all")]
    if patterns and patterns <= set(LOCAL) and not LIMIT:
        return inventory.get_host(min(patterns)).name
    if not names:
        name, groups = LIMIT or DEFAULT_HOST, patterns - {"all", "*", *LOCAL}
        if len(groups) > 1 or sys.argv.count("--inventory"):
            raise AnsibleError("the inventory has no hosts; pass one with --inventory")
        inventory.add_host(name, "all")
        for group in groups - {name}:
            inventory.add_host(name, inventory.add_group(group))
        inventory.reconcile_inventory()
        return name
    if LIMIT:
        found = [host.name for host in inventory.get_hosts(LIMIT)]
    else:
        found = [name for name in names if DEFAULT_HOST in (name, name.split(".")[0])] or names
    if len(found) != 1:
        raise AnsibleError("choose one inventory host with --limit: " + ", ".join((found or names)[:20]))
    return found[0]


def first_words(listing):
    return {line.split()[0] for line in listing.splitlines() if line.strip()}


@wraps(LookupBase, "__init__")
def init_lookup(original, self, *args, **kwargs):
    original(self, *args, **kwargs)
    run, name = self.run, type(self).__module__.split(".")[-1]

    def recorded(terms, *args, **kwargs):
        values = run(terms, *args, **kwargs)
        if name == "pipe":
            send("pipe", text="; ".join(text(term) for term in terms))
        elif SECRET_LOOKUP.search(name):
            label = os.path.basename(text(terms[0]).split()[0]) if terms and text(terms[0]).strip() else name
            send("vault", secrets=[dict(name=label + "_password", value=value) for value in values if isinstance(value, str)])
        return values

    self.run = recorded


@wraps(PlaybookExecutor, "run")
def run_playbook(original, self):
    cached = dict(self._loader._FILE_CACHE)
    Run.host = choose_host(self._inventory, set(play_patterns(self._loader, self._playbooks[0])))
    self._loader._FILE_CACHE = cached  # Ansible 2.19 renders templates only in a playbook that it loaded itself
    Run.inventory = self._inventory
    with open(os.path.join(os.path.dirname(__file__), "running")) as f:
        Run.held_back = first_words(f.read()) - first_words(subprocess.check_output(
            ["systemctl", "list-units", "--type=service", "--state=running", "--plain", "--no-legend", "--full"], text=True))
    self._inventory.subset(Run.host)
    self._inventory.clear_pattern_cache()
    send("host", text=Run.host)
    return original(self)


def ancestors(task):
    while task is not None:
        yield task
        task = getattr(task, "_parent", None)


def handlers():
    pending = list(Run.play.handlers)
    while pending:
        item = pending.pop(0)
        if hasattr(item, "block"):
            pending[:0] = item.block
        else:
            yield item


def describe(task, render=lambda value: value):
    ids = {h._uuid for h in handlers()}
    environment = {}
    for more in listed(render(task.environment)):
        environment.update(more if isinstance(more, Mapping) else {})
    return dict(
        name=task.name or task.action, source=task.get_path(), role=task._role.get_name() if task._role else "",
        module=task.action.split(".")[-1], fullModule=getattr(task, "resolved_action", None) or task.action,
        args=render(task.args), env={k: text(v) for k, v in environment.items()},
        user=text(render(task.become_user) or "") if task.become else "", noLog=bool(task.no_log),
        query=[text(c).lower() for c in listed(task.changed_when)] in (["false"], ["no"]),
        handler=next((t._uuid for t in reversed(list(ancestors(task))) if t._uuid in ids), ""),
        delegate=text(render(task.delegate_to) or ""))


def notified(task, templar, variables, seen):
    """Yields the handlers that a task notifies when it changes something."""
    def render(value):
        try:
            return templar.template(value)
        except AnsibleError:
            return value

    def applies(handler):
        try:
            if hasattr(handler, "evaluate_conditional"):
                return handler.evaluate_conditional(templar, variables)
            return all(templar.evaluate_conditional(condition) for condition in handler.when)
        except AnsibleError:
            return True  # it depends on a later result

    for topic in listed(render(task.notify)):
        named = [h for h in handlers() if topic in (render(h.name), render(h.get_name()))]
        for handler in named[-1:] + [h for h in handlers() if topic in listed(getattr(h, "listen", None))]:
            if handler._uuid not in seen:
                seen.add(handler._uuid)
                disabled = not applies(handler) and not uses_result(handler)
                yield dict(describe(handler, render), disabled=disabled)
                yield from notified(handler, templar, variables, seen)


def uses_result(task):
    return Run.registered & set(re.findall(r"\w+", " ".join(text(condition) for condition in listed(task.when) + listed(task.loop))))


@wraps(TaskQueueManager, "send_callback")
def send_callback(original, self, method, *args, **kwargs):
    if method == "v2_playbook_on_play_start":
        Run.play = args[0]
        Run.several = len(Run.inventory.get_hosts(Run.play.hosts, ignore_limits=True, ignore_restrictions=True)) > 1
    elif method == "v2_playbook_on_task_start":
        if isinstance(args[0].register, str):
            Run.registered.add(args[0].register)
        if args[0].action.split(".")[-1] in ("service", "systemd", "systemd_service"):
            unit = text(args[0].args.get("name"))
            Run.held_back -= {unit, unit + ".service"}
    elif method == "v2_playbook_on_no_hosts_matched":
        send("other-play", text=Run.play.get_name())
    elif method == "v2_runner_on_skipped":
        task = getattr(args[0], "task", None) or args[0]._task
        if uses_result(task):
            send("skipped", task=dict(describe(task), args={}))
    return original(self, method, *args, **kwargs)


def note_paths(result):
    Run.paths += [result[key] for key in ("dest", "path", "keyfile") if isinstance(result.get(key), str)]


@wraps(ActionBase, "_execute_module")
def execute_module(original, self, *args, **kwargs):
    result = original(self, *args, **kwargs)
    note_paths(result)
    return result


def machine_facts():
    """Returns the real machine's facts about its network, hardware and virtualization."""
    with open(os.path.join(os.path.dirname(__file__), "facts.json")) as f:
        facts = json.load(f)["ansible_facts"]
    own = ["gather_subset", "ansible_python_version"]
    if facts.get("ansible_nodename") != os.uname().nodename:  # a task has renamed the copy
        own += ["ansible_nodename", "ansible_hostname", "ansible_fqdn", "ansible_domain"]
    return {name: value for name, value in facts.items() if name not in own}


def record(action, run, variables):
    task = action._task
    step = plain(describe(task))
    if step["delegate"] == Run.host or step["delegate"] in LOCAL and Run.host in LOCAL:
        step["delegate"] = ""
    elif isinstance(task.get_ds(), Mapping) and task.get_ds().get("connection") == "local" and Run.host not in LOCAL:
        step["delegate"] = "localhost"
    step["conditional"] = bool(uses_result(task))
    step["runOnce"] = bool(task.run_once) and Run.several
    if step["module"] == "template" and Run.several:
        try:
            source = action._find_needle("templates", task.args.get("src"))
            with open(source, "rb") as f:
                note_play_hosts(source, text(f.read()))
        except (AnsibleError, OSError):
            pass  # the task reports it
    for path in Run.play_hosts if Run.several else ():
        send("play-hosts", text=path)
    step["notifies"] = list(notified(task, action._templar, variables, set()))
    if send("begin", task=step) == b"s":
        return dict(changed=False, skipped=True, msg="not run in a copy of the machine")
    if step["module"] == "unarchive":
        task.args["list_files"] = True
    elif step["module"] == "sysctl":  # the copy shares the machine's kernel
        task.args.update(reload=False, sysctl_set=False)
    result = dict(failed=True)
    try:
        result = run()
    finally:
        note_paths(result)
        if step["module"] == "unarchive":
            Run.paths += [os.path.join(result["dest"], name) for name in result.get("files", ())]
        failed = bool(result.get("failed") or result.get("rc"))
        offline = failed and step["module"] not in ("apt", "package") and bool(OFFLINE.search(text(result)))
        send("end", outcome=dict(changed=bool(result.get("changed")), failed=failed, offline=offline,
                                 reported=Run.paths, encrypted=bool(Run.opened), commit=text(result.get("after", ""))))
    if step["module"] in ("setup", "gather_facts") and "ansible_facts" in result:
        result["ansible_facts"].update(machine_facts())
    for name, service in result.get("ansible_facts", {}).get("services", {}).items() if step["module"] == "service_facts" else ():
        if {name, name + ".service"} & Run.held_back:
            service["state"] = "running"
    if offline or failed and step["delegate"]:
        return dict(result, changed=False, failed=False, skipped=True, rc=0)
    return result


@wraps(ActionBase, "__init__")
def init_action(original, self, *args, **kwargs):
    original(self, *args, **kwargs)
    run = self.run

    def recorded(*args, **kwargs):
        if Run.action:  # template calls copy, for example
            return run(*args, **kwargs)
        Run.action, Run.paths, Run.opened = self, [], []
        try:
            return record(self, lambda: run(*args, **kwargs), kwargs.get("task_vars") or {})
        finally:
            Run.action = None

    self.run = recorded


os.set_inheritable(3, False)
os.set_inheritable(4, False)
main()
