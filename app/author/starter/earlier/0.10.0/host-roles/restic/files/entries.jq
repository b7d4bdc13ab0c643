# A part of restic-backup. It reads the output of restic ls --json, and prints what restic restore writes with the patterns in $includes and
# $excludes, which have one on each line. Each entry is TYPE/USER/GROUP/MODE/STAMP/PATH and a NUL.
# MODE has four octal digits, and STAMP is SIZE,MTIME,CTIME,INODE. An old restic lists no inode.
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

def bits($lowest; $count): (. // 0) / pow(2; $lowest) | floor % pow(2; $count);

# The mode has the bits of Go's fs.FileMode.
def octal: "\(2 * bits(22; 2) + bits(20; 1))\(bits(6; 3))\(bits(3; 3))\(bits(0; 3))";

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
| "\(.type)/\(.uid)/\(.gid)/\(.mode | octal)/\(.size // 0),\(.mtime),\(.ctime),\(.inode // "")\(.path)\u0000"
