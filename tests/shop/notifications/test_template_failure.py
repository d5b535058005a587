"""A mail whose HTML fails is sent as plain text, and a problem says why."""

from pathlib import Path

from twisted.internet.threads import deferToThreadPool
from twisted.python.threadpool import ThreadPool

from cartnet.config.configuration import parse
from cartnet.replication.replica.status import Status
from cartnet.shop.notifications.mails import mail_template
from cartnet.shop.notifications.mails.mail_layout import (
    Attachment,
    Letterhead,
    MailMessage,
    Panel,
    QrCode,
)
from cartnet.shop.notifications.sending.mail import Mailer
from cartnet.supervisor.disk_space import DiskMonitor
from cartnet.supervisor.health import ProcessHealth
from cartnet.supervisor.problems import find_problems
from cartnet.tools.doctor.services import check_mail
from tests.shop.notifications.smtp_case import ANN, SmtpTestCase, reactor
from tests.system.plain_mail import mail_section

MAIL = MailMessage(
    ANN,
    "Please pay",
    [Panel("Transfer €5", ["IBAN DE02"], QrCode(b"png", "Scan", "QR code"))],
    17,
    Letterhead("Lumen"),
    [Attachment("invoice.pdf", "application/pdf", b"%PDF")],
)

FAILURES = (
    ("\n{{ mail.colour }}", "message.html, line 2): UndefinedError: "),
    ("\n\n{% if %}", "message.html, line 3): TemplateSyntaxError: "),
    ("{% include 'part.html' %}", "part.html, line 1): ZeroDivisionError: "),
    ("{% include 'message.html' %}", "message.html, line 1): RecursionError: "),
    ("{{ '%c' % 0xD800 }}", "message.html): UnicodeEncodeError: "),
    (None, "message.html): TemplateNotFound: "),
)


class TemplateFailureTests(SmtpTestCase):
    def use_template(self, source):
        folder = Path(self.mktemp())
        folder.mkdir()
        (folder / "part.html").write_text("{{ 1 / mail.at // 0 }}")
        if source is not None:
            (folder / "message.html").write_text(source)
        self.patch(
            mail_template, "load_template", lambda: mail_template.MailTemplate(folder)
        )

    async def send_mail(self):
        """Send the mail, and return the media types of its parts."""
        await Mailer(self.settings, reactor, self.environment).send(MAIL, "id")
        parts = self.server.received[-1].message.walk()
        return [part.get_content_type() for part in parts if not part.is_multipart()]

    def problems(self):
        disks = DiskMonitor([], self.environment)
        health = ProcessHealth(self.environment, None, None, None, list, disks)
        status = health.add_to_status(Status("it0", "", "", "alive"))
        return find_problems([status], (), 0).problems

    async def test_text_and_attachments_are_sent(self):
        for source, cause in FAILURES:
            self.environment.setup_problems.clear()
            self.use_template(source)

            self.assertEqual(await self.send_mail(), ["text/plain", "application/pdf"])

            self.assertIn("IBAN DE02", self.server.received[-1].body())
            [problem] = self.problems()
            self.assertEqual(problem.kind, "template_warning")
            self.assertIn(f"(web_console/templates/mail/{cause}", problem.text)

    async def test_problem_outlasts_mails_that_work(self):
        self.assertIn("text/html", await self.send_mail())
        self.assertEqual(self.problems(), ())
        self.use_template("{{ mail.colour if mail.attachments }}")
        await self.send_mail()

        await self.send()

        self.assertTrue(self.server.received[-1].message.get_body(("html",)))
        self.assertEqual(len(self.problems()), 1)

    async def test_doctor_warns(self):
        self.use_template("{% if %}")
        text = f"[balancer]\nreplicas = 127.0.0.1:1\n{mail_section(self.server)}"
        configuration = parse(f"[cluster]\nengine = postgresql:///a\n{text}", "a.ini")
        pool = ThreadPool()
        pool.start()
        self.addCleanup(pool.stop)

        checks = check_mail(configuration, reactor, None, skip=False)
        accepted, warning, *_ = await deferToThreadPool(reactor, pool, list, checks)

        self.assertIn("accepted a test mail", accepted.text)
        self.assertIn("message.html, line 1): TemplateSyntaxError", warning.text)
