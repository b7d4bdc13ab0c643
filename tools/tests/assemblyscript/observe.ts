// The module that a check loads. It does the same as observe.go and diff.go of a new type.

import { each, failure, gyrum_abi, reply, request, send } from "./gyrum";
import { Kind, Value, quote } from "./json";

export { gyrum_abi };

// @ts-ignore: decorator
@external("gyrum:read", "file_stat") declare function fileStat(request: usize, length: i32): i32;
// @ts-ignore: decorator
@external("gyrum:read", "file_digest") declare function fileDigest(request: usize, length: i32): i32;

export function observe(length: i32): i32 {
  send(each(request(length), (declared: Value): string => {
    const ask = String.UTF8.encode('{"path":' + quote(declared.get("path").text) + "}");
    const stat = reply(fileStat(changetype<usize>(ask), ask.byteLength));
    if (failure(stat) != "") return unobservable(stat);
    const facts = '{"facts":' + stat.source + ',"observed":';
    if (stat.get("exists").kind != Kind.True) return facts + "null}";
    const kind = stat.get("kind").text;
    let observed = '"kind":' + quote(kind);
    if (kind == "file") {
      const digest = reply(fileDigest(changetype<usize>(ask), ask.byteLength));
      if (failure(digest) != "") return unobservable(digest);
      observed = '"group":' + quote(stat.get("group").text) + "," + observed + ',"mode":' + quote(stat.get("mode").text) +
        ',"owner":' + quote(stat.get("owner").text) + ',"sha256":' + quote(digest.get("sha256").text);
    }
    return facts + '{"exists":true,' + observed + "}}";
  }));
  return 0;
}

function unobservable(reply: Value): string {
  return '{"observed":null,"unobservable":{"code":"unobservable","text":' + failure(reply) + "}}";
}

export function diff(length: i32): i32 {
  send(each(request(length), (resource: Value): string => {
    const declared = resource.get("declared"), stat = resource.get("facts"), path = declared.get("path").text;
    const exists = stat.get("exists").kind == Kind.True, absent = declared.get("state").text == "absent", kind = stat.get("kind").text;
    if (!exists && absent) return "null";
    if (!exists) {
      const parent = stat.get("missing_parent").text;
      const need = parent == "" ? "" : ',"needs":[{"kind":"path","name":' + quote(parent) + ',"text":' +
        quote(parent + " does not exist; declare a resource that creates it before this one") + "}]";
      return decision("", declared, need, "missing", "does not exist");
    }
    if (kind != "file") {
      return decision('"blocked":' + quote("a " + kind + " is at " + path + ", and only a regular file is replaced or removed") + ",", declared, "",
        "kind-differs", "a " + kind + " is at the path");
    }
    if (absent) return decision("", declared, "", "present", "exists, and is declared absent");
    const mode = change(stat, "mode", "0644"), owners = change(stat, "owner", "root") + change(stat, "group", "root");
    if (resource.get("observed").get("sha256").text != declared.get("content").get("sha256").text) {
      return decision("", declared, "", "content-differs", "the file has another content", mode + owners);
    }
    if (owners != "") return decision("", declared, "", "owner-differs", "the file has another owner or group", mode + owners);
    if (mode != "") return decision("", declared, "", "mode-differs", "the file has another mode", mode);
    return "null";
  }));
  return 0;
}

// change returns a comma and the change of one field of stat, or "" if the field has the wanted value.
function change(stat: Value, what: string, to: string): string {
  const from = stat.get(what).text;
  return from == to ? "" : ',{"from":' + quote(from) + ',"to":' + quote(to) + ',"what":' + quote(what) + "}";
}

// decision returns the action that closes the gap. blocked and needs are members of it, or empty. access has the changes of the permissions.
function decision(blocked: string, declared: Value, needs: string, code: string, text: string, access: string = ""): string {
  const absent = declared.get("state").text == "absent";
  const what = absent ? "remove" : "value", to = declared.get(absent ? "path" : "value").text;
  const changes = code == "owner-differs" || code == "mode-differs" ? access.slice(1) : '{"to":' + quote(to) + ',"what":"' + what + '"}' + access;
  return "{" + blocked + '"changes":[' + changes + "]" + needs + ',"reason":{"code":"' + code + '","text":' + quote(text) +
    '},"severity":"' + (blocked == "" ? "drift" : "error") + '","verb":"' + (absent ? "remove" : "write") + '"}';
}
