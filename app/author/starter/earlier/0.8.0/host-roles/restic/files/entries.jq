# A part of restic-backup. It reads the output of restic ls --json, and prints what restic restore writes with the patterns in $includes and
# $excludes, which have one on each line. Each entry is TYPE/USER/GROUP/BITS/PATH and a NUL. BITS restores the set-ID bits with chmod.
# A directory that is only on the way to a selected entry has the type "above".

# The regular expression for the paths that a pattern matches, and for those below them.
def expression:
  (if startswith("/") then . else "**/" + . end)
  | split("/")
  | map(
      if . == "" then ""
      elif . == "**" then "(/[^/]+)*"
      else "/" + (gsub("(?<special>[.+(){}|^$])"; "\\" + .special) | gsub("[*]"; "[^/]*") | gsub("[?]"; "[^/]"))
      end)
  | "\\A" + join("") + "(/|\\z)";

def expressions: split("\n") | map(select(. != "") | expression);

def matches($expressions): . as $path | any($expressions[]; . as $expression | $path | test($expression));

def has_bit($bit): (. // 0) / pow(2; $bit) | floor % 2 == 1;

# The mode has the bits of Go's fs.FileMode.
def set_id_bits: [(select(has_bit(23)) | "u+s"), (select(has_bit(22)) | "g+s")] | join(",");

($includes | expressions) as $included
| ($excludes | expressions) as $excluded
# A directory that is not selected waits, because restic also restores the directories above each selected entry.
| foreach (inputs | select(.path)) as $entry ({waiting: []};
    (.waiting | map(select(. as $directory | $entry.path | startswith($directory.path + "/")))) as $above
    | if ($entry.path | ($included == [] or matches($included)) and (matches($excluded) | not))
      then {waiting: [], restored: (($above | map(.type = "above")) + [$entry])}
      else {waiting: ($above + [$entry]), restored: []}
      end;
    .restored[])
| "\(.type)/\(.uid)/\(.gid)/\(.mode | set_id_bits)\(.path)\u0000"
