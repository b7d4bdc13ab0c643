package main

import (
	"gyrum.ai/plugins/acl"
	"gyrum.ai/plugins/alternative"
	aptsource "gyrum.ai/plugins/apt_source"
	"gyrum.ai/plugins/command"
	"gyrum.ai/plugins/compose"
	"gyrum.ai/plugins/corpus"
	cronjob "gyrum.ai/plugins/cron_job"
	"gyrum.ai/plugins/debconf"
	"gyrum.ai/plugins/directory"
	"gyrum.ai/plugins/download"
	"gyrum.ai/plugins/env"
	"gyrum.ai/plugins/file"
	"gyrum.ai/plugins/git"
	"gyrum.ai/plugins/group"
	"gyrum.ai/plugins/hostname"
	kernelmodule "gyrum.ai/plugins/kernel_module"
	"gyrum.ai/plugins/line"
	"gyrum.ai/plugins/locale"
	"gyrum.ai/plugins/membership"
	"gyrum.ai/plugins/mount"
	mysqldatabase "gyrum.ai/plugins/mysql_database"
	mysqluser "gyrum.ai/plugins/mysql_user"
	nftablestable "gyrum.ai/plugins/nftables_table"
	pkg "gyrum.ai/plugins/package"
	pgdatabase "gyrum.ai/plugins/postgres_database"
	postgresgrant "gyrum.ai/plugins/postgres_grant"
	postgresrole "gyrum.ai/plugins/postgres_role"
	"gyrum.ai/plugins/setting"
	sshkey "gyrum.ai/plugins/ssh_key"
	"gyrum.ai/plugins/swap"
	"gyrum.ai/plugins/symlink"
	"gyrum.ai/plugins/sysctl"
	systemdunit "gyrum.ai/plugins/systemd_unit"
	"gyrum.ai/plugins/timezone"
	ufwrule "gyrum.ai/plugins/ufw_rule"
	"gyrum.ai/plugins/user"
)

// nativeLogic has the functions of every type, compiled for this machine.
var nativeLogic = map[string]corpus.Logic{
	"acl":               {Observe: acl.Observe, Diff: acl.Diff, Apply: acl.Apply},
	"alternative":       {Observe: alternative.Observe, Diff: alternative.Diff, Apply: alternative.Apply},
	"apt_source":        {Observe: aptsource.Observe, Diff: aptsource.Diff, Apply: aptsource.Apply},
	"command":           {Observe: command.Observe, Diff: command.Diff, Apply: command.Apply},
	"compose":           {Observe: compose.Observe, Diff: compose.Diff, Apply: compose.Apply},
	"cron_job":          {Observe: cronjob.Observe, Diff: cronjob.Diff, Apply: cronjob.Apply},
	"debconf":           {Observe: debconf.Observe, Diff: debconf.Diff, Apply: debconf.Apply},
	"directory":         {Observe: directory.Observe, Diff: directory.Diff, Apply: directory.Apply},
	"download":          {Observe: download.Observe, Diff: download.Diff, Apply: download.Apply},
	"env":               {Observe: env.Observe, Diff: env.Diff, Apply: env.Apply},
	"file":              {Observe: file.Observe, Diff: file.Diff, Apply: file.Apply},
	"git":               {Observe: git.Observe, Diff: git.Diff, Apply: git.Apply},
	"group":             {Observe: group.Observe, Diff: group.Diff, Apply: group.Apply},
	"hostname":          {Observe: hostname.Observe, Diff: hostname.Diff, Apply: hostname.Apply},
	"kernel_module":     {Observe: kernelmodule.Observe, Diff: kernelmodule.Diff, Apply: kernelmodule.Apply},
	"line":              {Observe: line.Observe, Diff: line.Diff, Apply: line.Apply},
	"locale":            {Observe: locale.Observe, Diff: locale.Diff, Apply: locale.Apply},
	"membership":        {Observe: membership.Observe, Diff: membership.Diff, Apply: membership.Apply},
	"mount":             {Observe: mount.Observe, Diff: mount.Diff, Apply: mount.Apply},
	"mysql_database":    {Observe: mysqldatabase.Observe, Diff: mysqldatabase.Diff, Apply: mysqldatabase.Apply},
	"mysql_user":        {Observe: mysqluser.Observe, Diff: mysqluser.Diff, Apply: mysqluser.Apply},
	"nftables_table":    {Observe: nftablestable.Observe, Diff: nftablestable.Diff, Apply: nftablestable.Apply},
	"package":           {Observe: pkg.Observe, Diff: pkg.Diff, Apply: pkg.Apply},
	"postgres_database": {Observe: pgdatabase.Observe, Diff: pgdatabase.Diff, Apply: pgdatabase.Apply},
	"postgres_grant":    {Observe: postgresgrant.Observe, Diff: postgresgrant.Diff, Apply: postgresgrant.Apply},
	"postgres_role":     {Observe: postgresrole.Observe, Diff: postgresrole.Diff, Apply: postgresrole.Apply},
	"setting":           {Observe: setting.Observe, Diff: setting.Diff, Apply: setting.Apply},
	"ssh_key":           {Observe: sshkey.Observe, Diff: sshkey.Diff, Apply: sshkey.Apply},
	"swap":              {Observe: swap.Observe, Diff: swap.Diff, Apply: swap.Apply},
	"symlink":           {Observe: symlink.Observe, Diff: symlink.Diff, Apply: symlink.Apply},
	"sysctl":            {Observe: sysctl.Observe, Diff: sysctl.Diff, Apply: sysctl.Apply},
	"systemd_unit":      {Observe: systemdunit.Observe, Diff: systemdunit.Diff, Apply: systemdunit.Apply},
	"timezone":          {Observe: timezone.Observe, Diff: timezone.Diff, Apply: timezone.Apply},
	"ufw_rule":          {Observe: ufwrule.Observe, Diff: ufwrule.Diff, Apply: ufwrule.Apply},
	"user":              {Observe: user.Observe, Diff: user.Diff, Apply: user.Apply},
}
