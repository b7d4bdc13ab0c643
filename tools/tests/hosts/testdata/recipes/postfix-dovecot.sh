# Postfix authenticates through Dovecot's socket in its own spool. The mailboxes belong to uid 5000.
# packages: postfix dovecot-imapd
# needs: mail=postfix
# release: bookworm
setup() {
	debconf-set-selections <<-'END'
		postfix postfix/main_mailer_type select Internet Site
		postfix postfix/mailname string mail.example
	END
	apt-get install -y postfix dovecot-imapd
	groupadd -g 5000 vmail
	useradd -u 5000 -g vmail -d /var/vmail -m -s /usr/sbin/nologin vmail
	echo "eva@mail.example:$(doveadm pw -s SHA512-CRYPT -p Letterbox-81)" >/etc/dovecot/users
	chown root:dovecot /etc/dovecot/users
	chmod 640 /etc/dovecot/users
	cat >/etc/dovecot/local.conf <<-'END'
		mail_location = maildir:/var/vmail/%n
		passdb {
		  driver = passwd-file
		  args = /etc/dovecot/users
		}
		userdb {
		  driver = static
		  args = uid=vmail gid=vmail home=/var/vmail/%n
		}
		service auth {
		  unix_listener /var/spool/postfix/private/auth {
		    mode = 0660
		    user = postfix
		    group = postfix
		  }
		}
	END
	sed -i 's/^!include auth-system/#&/' /etc/dovecot/conf.d/10-auth.conf
	echo 'info@mail.example eva@mail.example' >/etc/postfix/virtual
	postmap /etc/postfix/virtual
	postconf -e smtpd_sasl_type=dovecot smtpd_sasl_path=private/auth smtpd_sasl_auth_enable=yes \
		virtual_alias_maps=hash:/etc/postfix/virtual smtpd_peername_lookup=no
	systemctl restart dovecot postfix
}

probe() {
	curl -sm 20 -u eva@mail.example:Letterbox-81 imap://127.0.0.1/ | grep INBOX
	curl -svm 20 -u eva@mail.example:Letterbox-81 -X NOOP smtp://127.0.0.1/ 2>&1 | grep '^< 235'
	postmap -q info@mail.example hash:/etc/postfix/virtual
	test "$(id -u vmail)" = 5000
}
